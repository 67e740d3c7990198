#!/usr/bin/env python3
"""machine.py install DISK: writes a boot sector whose program counts, and writes each count to the disk.
machine.py count DISK: prints the last count that is on the disk.
machine.py ask SOCKET WORD...: prints QEMU's answer to a command of its human monitor.
machine.py pause SOURCE TARGET: prints the seconds for which a machine stands still between these two monitors."""

import json
import mmap
import os
import socket
import struct
import sys
import time
from collections.abc import Iterator
from typing import Any

BLOCK = 4096
PROGRAM = bytes.fromhex(
    "31c0 8ed8 fb"  # Segment 0; allow interrupts.
    "66ff060090"  # Increment the count at 0x9000. In the page of the code, QEMU would translate that again each time.
    "be207c b80043 b280 cd13"  # Have the BIOS write it, as the packet at 0x7c20 says.
    "f4f4f4f4 ebeb"  # Wait for four ticks of the timer, and repeat.
)
PACKET = struct.pack("<BBHHHQ", 16, 0, 1, 0x9000, 0, BLOCK // 512)


def install(path: str) -> None:
    with open(path, "r+b") as disk:
        disk.write((PROGRAM.ljust(32, b"\0") + PACKET).ljust(510, b"\0") + b"\x55\xaa")
        disk.flush()
        os.fsync(disk.fileno())


def count(path: str) -> int:
    block = mmap.mmap(-1, BLOCK)
    os.preadv(os.open(path, os.O_RDONLY | os.O_DIRECT), [block], BLOCK)
    return int.from_bytes(block[:4], "little")


def monitor(path: str, *commands: dict[str, Any]) -> Iterator[dict[str, Any]]:
    """Sends the commands, and returns all that QEMU says after the handshake."""
    peer = socket.socket(socket.AF_UNIX)
    while peer.connect_ex(path) != 0:
        time.sleep(0.02)
    file = peer.makefile("rw")
    print(json.dumps({"execute": "qmp_capabilities"}), file=file, flush=True)
    said = map(json.loads, file)
    next(message for message in said if "return" in message)
    for command in commands:
        print(json.dumps(command), file=file, flush=True)
    return said


def time_of(event: str, said: Iterator[dict[str, Any]]) -> float:
    stamp = next(message["timestamp"] for message in said if message.get("event") == event)
    return float(stamp["seconds"] + stamp["microseconds"] / 1e6)


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["install", path]:
            install(path)
        case ["count", path]:
            print(count(path))
        case ["ask", path, *words]:
            command = {"execute": "human-monitor-command", "arguments": {"command-line": " ".join(words)}}
            print(next(message["return"] for message in monitor(path, command) if "return" in message))
        case ["pause", source, target]:
            before, after = monitor(source), monitor(target)
            stopped = time_of("STOP", before)
            print(f"{time_of('RESUME', after) - stopped:.3f}")
        case _:
            sys.exit(__doc__)
