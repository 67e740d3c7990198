"""All workloads, each with a result of its own, so that one fault does not hide the others."""

import tomllib
from collections.abc import Callable
from pathlib import Path

from . import cluster
from .machines import Lab, Machine
from .wait import Failed, require
from .workload import Workload


class Suite:
    def __init__(self, lab: Lab) -> None:
        table = tomllib.loads(Path(__file__).with_name("workloads.toml").read_text())
        self.lab = lab
        self.workloads = [Workload(lab, name, **fields) for name, fields in table["workloads"].items()]
        self.excused_types: dict[str, str] = table["excused-types"]
        self.started: list[Workload] = []
        self.failed: set[str] = set()

    def start_on_old_release(self) -> None:
        """Starts what the old release can run. A failure here is one of the test, and ends it."""
        level = cluster.level(self.lab.machines[0])
        for workload in (workload for workload in self.workloads if workload.level <= level):
            try:
                workload.start()
            except Failed as error:
                raise Failed(f"the old release does not run {workload.name}: {error}") from error
            self.started.append(workload)

    def start_remaining(self) -> None:
        for workload in self.workloads:
            if workload not in self.started:
                print(f"{workload.name}: created only now, because the old release cannot run it", flush=True)
                self.started.append(workload)
                self.attempt(workload, Workload.start)

    def attempt(self, workload: Workload, step: Callable[[Workload], None]) -> None:
        try:
            step(workload)
        except Failed as error:
            print(f"{workload.name}: {error}", flush=True)
            self.failed.add(workload.name)

    def for_each(self, step: Callable[[Workload], None]) -> None:
        """Applies a step to the started workloads that have not failed."""
        for workload in self.started:
            if workload.name not in self.failed:
                self.attempt(workload, step)

    def gather_on(self, machine: Machine) -> None:
        """Moves all workloads to the machine that the next step affects, and records their processes."""
        self.for_each(lambda workload: workload.move_to(machine))
        self.for_each(lambda workload: workload.record_processes(machine))

    def prepare_old_stop(self, machine: Machine) -> None:
        """Moves away what a resource host of the last release cannot stop in time."""
        other = next(other for other in self.lab.running() if other is not machine)
        self.for_each(lambda workload: workload.move_to(other) if workload.blocks_old_stop else None)

    def check_coverage(self) -> None:
        types = self.lab.machines[0].query("resource-type list")
        unused = {row["name"] for row in types if row["built_in"] and not row["resources"]}
        excused = {name for name, reason in self.excused_types.items() if reason}
        require(
            unused <= excused, f"workloads.toml has neither a workload nor an excuse for {sorted(unused - excused)}"
        )
        require(excused <= unused, f"workloads.toml needs no excuse for {sorted(excused - unused)}")

    def report(self) -> bool:
        """Prints the results, and returns whether all workloads have passed."""
        for workload in self.workloads:
            print("FAILED:" if workload.name in self.failed else "passed:", workload.name)
        return not self.failed
