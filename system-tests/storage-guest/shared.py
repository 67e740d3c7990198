#!/usr/bin/env python3
"""shared.py hold FILE NOTES: locks a file on a shared volume, and writes numbered blocks to it continuously.
shared.py check FILE NOTES: verifies every acknowledged block, and reports the longest write.
shared.py locked FILE: succeeds if another program has locked the file.

NOTES records the acknowledged blocks, outside the volume. `hold` exits when the file NOTES.stop exists."""

import fcntl
import os
import sys
import time

BLOCK = 4096
# The size of the file in blocks; older blocks are overwritten.
BLOCKS = 4096
# Seconds.
LONGEST_WRITE = 10.0


def block(number: int) -> bytes:
    return number.to_bytes(8, "little") * (BLOCK // 8)


def hold(path: str, notes: str) -> None:
    file = os.open(path, os.O_RDWR | os.O_CREAT | os.O_SYNC, 0o644)
    fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    with open(notes, "w", encoding="ascii", buffering=1) as taken:
        number = 0
        while not os.path.exists(notes + ".stop"):
            begun = time.monotonic()
            os.pwrite(file, block(number), number % BLOCKS * BLOCK)
            taken.write(f"{number} {time.monotonic() - begun:.2f} {time.monotonic():.2f}\n")
            number += 1
            time.sleep(0.05)
        taken.write("end\n")


def check(path: str, notes: str) -> int:
    with open(notes, encoding="ascii") as lines:
        said = [line.split() for line in lines]
    taken = [(int(line[0]), float(line[1])) for line in said if len(line) == 3]
    file = os.open(path, os.O_RDONLY)
    numbers = [number for number, _ in taken][-BLOCKS:]
    wrong = [number for number in numbers if os.pread(file, BLOCK, number % BLOCKS * BLOCK) != block(number)]
    longest = max((seconds for _, seconds in taken), default=0.0)
    print(f"{path}: {len(taken)} blocks, {len(wrong)} lost or wrong {wrong[:5]}, longest write {longest:.2f} s")
    return 0 if taken and not wrong and said[-1] == ["end"] and longest <= LONGEST_WRITE else 1


def is_locked(path: str) -> bool:
    try:
        fcntl.lockf(os.open(path, os.O_RDWR), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return True
    return False


if __name__ == "__main__":
    if sys.argv[1] == "check":
        sys.exit(check(*sys.argv[2:]))
    if sys.argv[1] == "locked":
        sys.exit(not is_locked(sys.argv[2]))
    hold(*sys.argv[2:])
