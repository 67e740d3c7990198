"""A workload of workloads.toml, which describes the fields, and the checks of it."""

from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial

from . import json_values
from .machines import Lab, Machine
from .wait import Failed, eventually, require


@dataclass
class Workload:
    lab: Lab
    name: str
    create: str
    probe: str
    group: str = ""
    template: str = ""
    copy_probe: str = ""
    client: str = ""
    level: int = 0
    blocks_old_stop: bool = False
    queries: list[str] = field(default_factory=list)

    recorded_values: json_values.Values = field(init=False, default_factory=dict)
    recorded_processes: dict[str, str] = field(init=False, default_factory=dict)

    def __post_init__(self) -> None:
        self.group = self.group or self.name

    @property
    def admin(self) -> Machine:
        """The machine on which commands are entered."""
        return self.lab.running()[0]

    def start(self) -> None:
        self.admin.run(self.create)
        self.wait_until_serving()
        for group in filter(None, (self.group, self.template)):
            self.queries.extend(json_values.group_queries(self.admin, group))
        self.recorded_values = json_values.read(self.admin.query, self.queries)

    def locate(self) -> dict[str, str]:
        """Returns the output of the probe for each machine on which it succeeds."""
        found = {}
        for machine in self.lab.running():
            with suppress(Failed):
                found[machine.name] = machine.run(self.probe)
        return found

    def check_serving(self) -> None:
        group = self.admin.query(f"group show '{self.group}'")
        reasons = [resource["status_text"] for resource in group["resource_details"] if resource["status_text"]]
        require(group["state"] == "Online", f"its group is {group['state']}: {'; '.join(reasons) or group['reason']}")
        found = list(self.locate())
        require(found == [group["owner"]], f"its owner is {group['owner']}, but it runs on {found}")
        if self.copy_probe:
            for machine in self.lab.running():
                machine.run(self.copy_probe)
        if self.client:
            self.lab.client.run(f"cd {self.lab.shared}; owner={group['owner']}; {self.client}")

    def wait_until_serving(self) -> None:
        eventually(self.check_serving)

    def move_to(self, machine: Machine) -> None:
        if self.admin.query(f"group show '{self.group}'")["owner"] != machine.name:
            move = f"quorate group move '{self.group}' {machine.name}"
            # A replica that has just restarted cannot take over yet.
            eventually(partial(self.admin.run, f"{move} --plan"))
            self.admin.run(move)
        self.wait_until_serving()

    def record_processes(self, machine: Machine) -> None:
        self.recorded_processes = self.locate()
        require(list(self.recorded_processes) == [machine.name], f"it has not stayed on {machine.name}")

    def check_same_processes(self) -> None:
        now = self.locate()
        require(now == self.recorded_processes, f"it was restarted: {self.recorded_processes} became {now}")

    def check_same_values(self) -> None:
        actual = json_values.read(self.admin.query, self.queries)
        changes = list(json_values.differences(self.recorded_values, actual))
        require(not changes, "\n  ".join(["its JSON differs:", *changes]))
