"""The load during the upgrade: writes to the cluster database, and an application that keeps moving."""

import itertools
import threading
from contextlib import suppress

from .machines import Lab
from .wait import Failed, eventually, require

WRITES_PER_MOVE = 50


class Load(threading.Thread):
    """Uses each node in turn, and records what was acknowledged."""

    def __init__(self, lab: Lab) -> None:
        super().__init__(daemon=True)
        self.lab = lab
        self.acknowledged: list[str] = []
        self.moves = 0
        self.stopping = threading.Event()
        lab.machines[0].run("quorate role create application Load --command /srv/record-epochs")

    def run(self) -> None:
        machines, targets = itertools.cycle(self.lab.machines), itertools.cycle(self.lab.machines)
        for number, machine in enumerate(machines):
            if self.stopping.is_set():
                return
            # A node that restarts cannot answer. `wait_for_progress` notices if none does.
            with suppress(Failed):
                machine.run(f"quorate --timeout 5s db set Load v{number} {number}")
                self.acknowledged.append(f"v{number}")
                if len(self.acknowledged) % WRITES_PER_MOVE == 0:
                    machine.run(f"quorate --timeout 10s group move Load {next(targets).name}")
                    self.moves += 1

    def wait_for_progress(self) -> None:
        goal = self.moves + 2
        eventually(lambda: require(self.moves >= goal, "writes and moves have stalled"))

    def stop(self) -> None:
        self.stopping.set()
        self.join()

    def verify(self) -> None:
        stored = {value["name"] for value in self.lab.machines[0].query("db get Load")["values"]}
        lost = [name for name in self.acknowledged if name not in stored]
        require(not lost, f"{len(lost)} acknowledged writes are lost, such as {lost[:3]}")
        epochs = [int(line) for line in (self.lab.shared / "epochs").read_text().splitlines()]
        require(len(set(epochs)) > 1, "the application has not recorded its moves")
        for earlier, later in itertools.pairwise(epochs):
            require(earlier <= later, f"two owners: the application wrote in epoch {later} after epoch {earlier} began")
        print(f"{len(self.acknowledged)} writes and {self.moves} moves, none lost, never two owners")
