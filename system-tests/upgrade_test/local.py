"""Three services on the loopback interface, each with an installed program of its own."""

import json
import shlex
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from .wait import TIMEOUT_SECONDS, Failed, eventually, require

# The service asks its service manager to start it again.
EXIT_RESTART = 75


class Service:
    def __init__(self, directory: Path, number: int) -> None:
        self.name, self.directory = f"n{number}", directory / f"node{number}"
        self.program, self.log = self.directory / "quorate", self.directory / "output.log"
        self.process: subprocess.Popen[bytes] | None = None

    def install(self, program: Path) -> None:
        """Replaces the executable with a new file, as a package manager does."""
        Path(shutil.copy(program, self.directory / "quorate.new")).replace(self.program)

    def start(self) -> None:
        with self.log.open("a") as log:
            command: list[str | Path] = [self.program, "serve", "--settings", self.directory / "node.toml"]
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def exit_status(self) -> int | None:
        """Returns None while the service runs. Like systemd, it starts a service again that asks for that."""
        assert self.process
        if self.process.poll() == EXIT_RESTART:
            self.start()
        return self.process.poll()

    def stop(self) -> None:
        assert self.process
        self.process.terminate()
        try:
            self.process.wait(TIMEOUT_SECONDS)
        except subprocess.TimeoutExpired as timeout:
            raise Failed(f"{self.name} does not stop") from timeout

    def attempt(self, command: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        """Runs a command of the installed program."""
        words = [str(self.program), "--cluster", str(self.directory / "quorate.sock"), *shlex.split(command)]
        try:
            return subprocess.run(
                words, input=stdin, capture_output=True, text=True, timeout=TIMEOUT_SECONDS, check=False
            )
        except subprocess.TimeoutExpired as timeout:
            raise Failed(f"{self.name}: `quorate {command}` has timed out") from timeout

    def run(self, command: str, stdin: str = "") -> str:
        result = self.attempt(command, stdin)
        require(result.returncode == 0, f"{self.name}: `quorate {command}` has failed: {result.stderr.strip()}")
        return result.stdout

    def query(self, command: str) -> Any:
        return json.loads(self.run(f"-o json {command}"))


class LocalCluster:
    def __init__(self) -> None:
        self.directory = Path(tempfile.mkdtemp(prefix="quorate-older-"))
        self.services = [Service(self.directory / "cluster", number) for number in (1, 2, 3)]

    def form(self, program: Path) -> None:
        """Lets `quorate dev` write the settings and form the cluster, and then runs its services without it."""
        log = self.directory / "dev.log"
        command: list[str | Path] = [program, "dev", "--no-demo", "--dir", self.directory / "cluster"]
        with log.open("w") as output, subprocess.Popen(command, stdout=output, stderr=output) as dev:
            try:
                eventually(lambda: require("Ctrl-C" in log.read_text(), f"there is no cluster: {log.read_text()}"))
                for service in self.services:
                    service.install(program)
                # A lease of one second does not survive a busy machine.
                self.services[0].run("cluster set SameSubnetDelay=1000")
            finally:
                dev.send_signal(signal.SIGINT)
        self.start()

    def start(self) -> None:
        for service in self.services:
            service.start()
        eventually(self.check_all_up)

    def check_all_up(self) -> None:
        statuses = [service.exit_status() for service in self.services]
        require(statuses == [None] * len(statuses), f"the exit statuses of the services are {statuses}")
        # The state shows a node as Up until its earlier incarnation has been removed.
        nodes = [(node["state"], node["pid"]) for node in self.services[0].query("node list")]
        expected = [("Up", service.process.pid) for service in self.services if service.process]
        require(nodes == expected, f"the nodes are {nodes} instead of {expected}")

    def close(self) -> None:
        processes = [service.process for service in self.services if service.process]
        for process in processes:
            process.terminate()
        for process in processes:
            try:
                process.wait(TIMEOUT_SECONDS)
            except subprocess.TimeoutExpired:
                process.kill()
        shutil.rmtree(self.directory)
