#!/usr/bin/env python3
"""counter.py write DEVICE BLOCK LOG: writes rising numbers to a block, and logs each result. It ends at the first error.
counter.py read DEVICE BLOCK: prints the number that the block has."""

import itertools
import mmap
import os
import sys
import time

BLOCK = 4096


def write(device: str, block: int, log_path: str) -> None:
    disk, buffer = os.open(device, os.O_WRONLY | os.O_DIRECT | os.O_DSYNC), mmap.mmap(-1, BLOCK)
    with open(log_path, "w", buffering=1) as log:
        for number in itertools.count(1):
            buffer[:8] = number.to_bytes(8, "little")
            try:
                os.pwrite(disk, buffer, block * BLOCK)
            except OSError as error:
                print("error:", error.strerror, file=log)
                return
            print(number, file=log)
            time.sleep(0.02)


def read(device: str, block: int) -> int:
    buffer = mmap.mmap(-1, BLOCK)
    os.preadv(os.open(device, os.O_RDONLY | os.O_DIRECT), [buffer], block * BLOCK)
    return int.from_bytes(buffer[:8], "little")


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["write", device, block, log_path]:
            write(device, int(block), log_path)
        case ["read", device, block]:
            print(read(device, int(block)))
        case _:
            sys.exit(__doc__)
