"""Reads and compares the JSON that scripts get from the command line."""

import shlex
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from .machines import Machine

# By path, such as "resource properties web --private/User/value".
Values = dict[str, object]

# Members and properties that change in the course of the test. They have to stay, but may have any value.
RUNTIME_STATE = {
    "attempt", "epoch", "failover_count", "last_words", "owner", "owner_id", "restart_count", "runs", "since", "usage",
    "ClusterFunctionalLevel", "DefaultOwner", "LastResults",
}  # fmt: skip
# Text for people, which a release may reword.
PROSE = {"meaning", "range", "reason", "status", "status_text"}


def group_queries(machine: Machine, group: str) -> Iterator[str]:
    """Yields the commands that describe a group and its resources."""
    group = shlex.quote(group)
    yield from (f"group show {group}", f"group properties {group}")
    for name in map(shlex.quote, machine.query(f"group show {group}")["resources"]):
        yield from (f"resource show {name}", f"resource properties {name}", f"resource properties {name} --private")


def read(ask: Callable[[str], Any], queries: Iterable[str]) -> Values:
    return {path: value for query in queries for path, value in flatten(query, ask(query))}


def flatten(path: str, value: Any) -> Iterator[tuple[str, object]]:
    if isinstance(value, list) and value and all(isinstance(item, dict) for item in value):
        # By name where there is one, so that a new property does not shift the others.
        value = {item.get("name", index): item for index, item in enumerate(value)}
    if isinstance(value, dict):
        for name, member in value.items():
            yield from flatten(f"{path}/{name}", None if name in RUNTIME_STATE | PROSE else member)
    else:
        yield path, value


def differences(expected: Values, actual: Values) -> Iterator[str]:
    """Yields what is missing or has changed. A release may add members."""
    for path, value in expected.items():
        if path not in actual:
            yield f"{path} is missing"
        # In Python, True == 1.
        elif actual[path] != value or type(actual[path]) is not type(value):
            yield f"{path} is {actual[path]!r} instead of {value!r}"
