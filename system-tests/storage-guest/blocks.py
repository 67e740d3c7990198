#!/usr/bin/env python3
"""blocks.py write [FILE]: writes numbered blocks to a disk, and records elsewhere which ones were acknowledged.
blocks.py check [FILE]: verifies every acknowledged block."""

import os
import sys
import time

BLOCK = 4096
FILE = "/srv/data/blocks"
TAKEN = "/q/taken"


def block(epoch: int, number: int) -> bytes:
    return (epoch.to_bytes(8, "little") + number.to_bytes(8, "little")) * (BLOCK // 16)


def write(path: str) -> None:
    epoch = int(os.environ["QUORATE_GROUP_EPOCH"])
    disk = os.open(path, os.O_RDWR | os.O_CREAT | os.O_SYNC, 0o644)
    taken = os.open(TAKEN, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
    # Start after every block that was acknowledged to an earlier owner.
    number = -(-os.fstat(disk).st_size // BLOCK)
    while True:
        os.pwrite(disk, block(epoch, number), number * BLOCK)
        os.write(taken, f"{epoch} {number}\n".encode())
        number += 1
        time.sleep(0.05)


def check(path: str) -> int:
    with open(TAKEN, encoding="ascii") as lines:
        taken = [(int(epoch), int(number)) for epoch, number in (line.split() for line in lines)]
    disk = os.open(path, os.O_RDONLY)
    wrong = [one for one in taken if os.pread(disk, BLOCK, one[1] * BLOCK) != block(*one)]
    owners = len({epoch for epoch, _ in taken})
    print(f"{len(taken)} blocks of {owners} owners, {len(wrong)} of them lost or wrong: {wrong[:5]}")
    return 1 if wrong or not taken else 0


if __name__ == "__main__":
    file = sys.argv[2] if len(sys.argv) > 2 else FILE
    if sys.argv[1] == "check":
        sys.exit(check(file))
    write(file)
