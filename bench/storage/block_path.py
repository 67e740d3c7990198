#!/usr/bin/env python3
"""block_path.py DEVICE: compares sequential writes through QEMU's block layer with direct writes to the device."""

import mmap
import os
import subprocess
import sys
import time

from speed import spread

ROUNDS = 3
# The size of a write, and how many are measured.
LOADS = {"1 MB": (1 << 20, 200), "4 KB": (4096, 5000)}
# QEMU's ways to submit a request. A machine on a device uses `native`.
ENGINES = ["native", "io_uring", "threads"]


def bare(path: str, size: int, count: int) -> float:
    """Returns the seconds that the writes take, one after the other."""
    file, block = os.open(path, os.O_RDWR | os.O_DIRECT), mmap.mmap(-1, size)
    block.write(b"Q" * size)
    begun = time.monotonic()
    for offset in range(0, size * count, size):
        os.pwrite(file, block, offset)
    seconds = time.monotonic() - begun
    os.close(file)
    return seconds


def qemu(path: str, size: int, count: int, engine: str) -> float:
    load = ["-w", "-d", "1", "-s", str(size), "-c", str(count), "--pattern=81"]
    command = ["qemu-img", "bench", "-f", "raw", "-t", "none", "-i", engine, *load, path]
    # Its last line is "Run completed in 1.234 seconds."
    return float(subprocess.run(command, check=True, capture_output=True, text=True).stdout.split()[-2])


def main(path: str) -> None:
    print("| writes | way | microseconds each | share of the bare disk, in % |\n| --- | --- | --- | --- |")
    for load, (size, count) in LOADS.items():
        # Warm up the target's memory and the kernel's buffers.
        bare(path, size, count)
        seconds: dict[str, list[float]] = {way: [] for way in ["bare", *ENGINES]}
        for number in range(ROUNDS):
            for way in list(seconds)[:: -1 if number % 2 else 1]:
                seconds[way].append(bare(path, size, count) if way == "bare" else qemu(path, size, count, way))
        for way, own in seconds.items():
            shares = [100 * disk / one for one, disk in zip(own, seconds["bare"], strict=True)]
            print(f"| {load} | {way} | {spread([1e6 * one / count for one in own], 0)} | {spread(shares, 1)} |")


if __name__ == "__main__":
    main(sys.argv[1])
