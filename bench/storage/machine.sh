# shellcheck shell=dash
# shellcheck source=system-tests/storage-guest/lab.sh
# The part of `measure-machine` that runs in the guest.
. /lab.sh

fail() { echo "FAILED: $*"; poweroff -f; }
disk
python3 /block_path.py /dev/sda || fail "the disk cannot be measured"
say "ALL PASSED"
