"""Failed checks, and retrying them until a deadline."""

import time
from collections.abc import Callable

TIMEOUT_SECONDS = 120


class Failed(Exception):
    """A command or a check has failed."""


def require(condition: bool, problem: str) -> None:
    if not condition:
        raise Failed(problem)


def eventually(check: Callable[[], object]) -> None:
    """Calls `check` until it no longer raises Failed. At the deadline, its last error is passed on."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while True:
        try:
            check()
            return
        except Failed:
            if time.monotonic() > deadline:
                raise
        time.sleep(0.3)
