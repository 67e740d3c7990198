"""Watches the counter that a guest keeps writing to sector 1 of a device, and prints each new longest time, in
seconds, for which it has not changed.

    longest_pause.py DEVICE
"""

import mmap
import os
import sys
import time

SECTOR = 512


def main() -> None:
    device = os.open(sys.argv[1], os.O_RDONLY | os.O_DIRECT)
    # Direct I/O needs an aligned buffer.
    buffer = mmap.mmap(-1, SECTOR)
    counter, changed_at, longest = b"", time.monotonic(), 0.0
    while True:
        os.preadv(device, [buffer], SECTOR)
        now = time.monotonic()
        if buffer[:4] != counter:
            if now - changed_at > longest:
                longest = now - changed_at
                print(f"{longest:.2f}", flush=True)
            counter, changed_at = buffer[:4], now
        time.sleep(0.02)


main()
