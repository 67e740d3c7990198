"""What the administrator does: forms the cluster, replaces programs, and raises the functional level."""

import json
from functools import partial
from pathlib import Path

from .machines import Lab, Machine
from .wait import eventually, require

# The ways from a running service to the installed program. systemd starts a killed service again.
HAND_OVER = "quorate node hand-over"
RESTART = "systemctl --user restart quorate"
KILL = "systemctl --user kill --kill-whom=main --signal=KILL quorate"


def form(lab: Lab, program: Path) -> None:
    for machine in lab.machines:
        machine.power_on()
        machine.install(program)
        machine.run("systemctl --user start quorate")
    first, *others = lab.machines
    first.run(f"quorate cluster create lab --address {first.address}")
    # The only setting that is not the default: a lease of one second does not survive a busy machine.
    first.run("quorate cluster set SameSubnetDelay=1000")
    for machine in others:
        code = machine.query("node join-code")["code"]
        first.run(f"quorate node add {machine.name} --address {machine.address} --code {code}")
    eventually(partial(check_all_up, first))


def check_all_up(machine: Machine) -> None:
    states = [node["state"] for node in machine.query("node list")]
    require(states == ["Up"] * len(machine.lab.machines), f"the nodes are {states}")


def start_service(machine: Machine) -> None:
    machine.run("systemctl --user start quorate")
    eventually(partial(check_all_up, machine))


def incarnation(machine: Machine) -> str:
    return str(machine.query(f"node show {machine.name}")["incarnation"])


def replace_program(machine: Machine, program: Path, method: str) -> None:
    before = incarnation(machine)
    machine.install(program)
    machine.run(method)

    def check_replaced() -> None:
        machine.run("test /proc/$(systemctl --user show --value -p MainPID quorate)/exe -ef $(command -v quorate)")
        is_same = incarnation(machine) == before
        require(is_same == (method == HAND_OVER), f"{machine.name} has {'its old' if is_same else 'a new'} incarnation")
        check_all_up(machine)

    eventually(check_replaced)


def level(machine: Machine) -> int:
    return int(machine.query("cluster show")["functional_level"])


def raise_level(machine: Machine) -> None:
    """Raises the level to the highest that the program supports. The cluster may already have it."""
    highest = int(machine.query(f"node show {machine.name}")["highest_version"])
    machine.run("quorate cluster upgrade")
    require(level(machine) == highest, f"the functional level is not {highest}")


def check_older_hosts(machine: Machine, expected: list[str]) -> None:
    """Checks which nodes `validate` tells to restart. It exits with an error if any other check has one."""
    findings = json.loads(machine.run("quorate -o json validate || true"))
    named = [finding["node"] for finding in findings if finding["check"] == "resource host"]
    require(named == expected, f"validate names the resource hosts of {named} instead of {expected}")


def check_agreement(lab: Lab) -> None:
    for command in ("db tree", "resource list", "events --limit 0"):
        first, *others = (machine.query(f"--local {command}") for machine in lab.machines)
        require(bool(first) and all(other == first for other in others), f"the nodes disagree on `quorate {command}`")
