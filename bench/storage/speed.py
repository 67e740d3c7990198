#!/usr/bin/env python3
"""speed.py write FILE: prints the throughput in MB/s of synchronous 1 MB writes.
speed.py send HOST: prints the network throughput for 1 MB messages, each acknowledged before the next is sent.
speed.py receive: acknowledges those messages.
speed.py table FILE: prints the medians of the results in FILE, which has one "CASE SPEED" per line."""

import mmap
import os
import socket
import statistics
import sys
import time
from collections.abc import Callable

BLOCK = 1 << 20
COUNT = 48
PORT = 7000
PLACES = {
    "disk": "bare disk",
    "file-system": "its file system, on the coordinator",
    "network": "network between two nodes",
    "nfs": "the kernel's NFS, not encrypted",
    "pnfs": "the kernel's direct access (pNFS)",
    "coordinator": "shared volume, on the coordinator",
    "node": "shared volume, on another node",
}


def speed(step: Callable[[int], None]) -> float:
    begun = time.monotonic()
    for number in range(COUNT):
        step(number)
    return COUNT * BLOCK / 1e6 / (time.monotonic() - begun)


def write(path: str) -> float:
    # O_DIRECT bypasses all caches, and needs a page-aligned buffer.
    file = os.open(path, os.O_RDWR | os.O_CREAT | os.O_DIRECT | os.O_DSYNC, 0o644)
    block = mmap.mmap(-1, BLOCK)
    block.write(b"Q" * BLOCK)

    def step(number: int) -> None:
        if os.pwrite(file, block, number * BLOCK) != BLOCK:
            sys.exit(f"{path} takes no whole block")

    # Warm up: allocate the file's blocks and the kernel's buffers.
    speed(step)
    return speed(step)


def send(host: str) -> float:
    block = b"Q" * BLOCK
    with socket.create_connection((host, PORT)) as peer:

        def step(_: int) -> None:
            peer.sendall(block)
            peer.recv(1)

        return speed(step)


def receive() -> None:
    with socket.create_server(("", PORT)) as server:
        while True:
            peer, _ = server.accept()
            with peer:
                while len(peer.recv(BLOCK, socket.MSG_WAITALL)) == BLOCK:
                    peer.sendall(b"!")


def spread(values: list[float], digits: int) -> str:
    low, middle, high = (f"{value:.{digits}f}" for value in (min(values), statistics.median(values), max(values)))
    return f"{middle} ({low} to {high})"


def table(path: str) -> None:
    speeds: dict[str, list[float]] = {place: [] for place in PLACES}
    with open(path, encoding="ascii") as lines:
        for line in lines:
            place, measured = line.split()
            speeds[place].append(float(measured))
    print("| writes of 1 MB | MB/s | share of the bare disk, in % |\n| --- | --- | --- |")
    for place, name in PLACES.items():
        shares = [100 * own / disk for own, disk in zip(speeds[place], speeds["disk"], strict=True)]
        print(f"| {name} | {spread(speeds[place], 0)} | {spread(shares, 1)} |")


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["write", path]:
            print(f"{write(path):.1f}")
        case ["send", host]:
            print(f"{send(host):.1f}")
        case ["receive"]:
            receive()
        case ["table", path]:
            table(path)
        case _:
            sys.exit(__doc__)
