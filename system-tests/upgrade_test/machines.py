"""Three machines and a client. The program `lab` holds their namespaces, and removes them when this process ends."""

import json
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from .wait import TIMEOUT_SECONDS, Failed, eventually, require

REPOSITORY = Path(__file__).resolve().parents[2]
ENVIRONMENT = {
    "PATH": "/var/lib/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "LC_ALL": "C.UTF-8",
    "XDG_RUNTIME_DIR": "/run/user/0",
}


class Namespaces:
    """Namespaces that last until `close`, and in which commands can run."""

    def __init__(self, name: str, kinds: list[str], holder: list[str | Path]) -> None:
        self.name, self.kinds = name, kinds
        # In a session of its own, the holder survives Ctrl-C and can clean up.
        self.process = subprocess.Popen(
            ["unshare", "--fork", *kinds, *holder],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            start_new_session=True,
        )
        assert self.process.stdout
        require(self.process.stdout.readline() == b"ready\n", f"cannot create the namespaces of {name}")
        self.pid = int(Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text())

    def run(self, script: str) -> str:
        """Returns the output of a shell script. Raises Failed if one of its commands fails."""
        command = ["nsenter", f"--target={self.pid}", *self.kinds, "bash", "-euo", "pipefail", "-c", script]
        try:
            result = subprocess.run(
                command, env=ENVIRONMENT, input="", capture_output=True, text=True, timeout=TIMEOUT_SECONDS, check=False
            )
        except subprocess.TimeoutExpired as timeout:
            raise Failed(f"{self.name}: `{script.strip()}` has timed out") from timeout
        require(result.returncode == 0, f"{self.name}: `{script.strip()}` has failed: {result.stderr.strip()}")
        return result.stdout

    def close(self) -> None:
        if self.process.returncode is None:
            self.process.communicate()


class Machine:
    """A machine with its own processes, /etc, /var/lib and systemd. All machines share /srv."""

    def __init__(self, lab: "Lab", number: int) -> None:
        self.lab, self.number = lab, number
        self.name, self.address = f"n{number}", f"10.78.0.{number}"
        self.is_on = False

    def power_on(self) -> None:
        holder: list[str | Path] = [self.lab.tool, "hold", "node", self.name, self.lab.directory / self.name]
        self.namespaces = Namespaces(
            self.name, ["--net", "--mount", "--pid", "--uts", "--ipc"], ["--mount-proc", *holder]
        )
        self.is_on = True
        self.lab.client.run(f"ip link add {self.name} up master lan type veth peer eth0 netns {self.namespaces.pid}")
        self.run(f"mount --bind {self.lab.shared} /srv; /srv/boot {self.number}")
        eventually(lambda: self.run("systemctl --user is-active dbus"))

    def power_off(self) -> None:
        # The cable goes first, or the other nodes would see the connections close.
        self.lab.client.run(f"ip link delete {self.name}")
        self.namespaces.close()
        self.is_on = False
        (self.lab.shared / f"{self.name}.off").touch()

    def install(self, program: Path) -> None:
        """Replaces the executable with a new file, as a package manager does."""
        shutil.copy(program, self.lab.shared / "quorate")
        self.run("install /srv/quorate /var/lib/bin/quorate.new; mv /var/lib/bin/quorate{.new,}")

    def run(self, script: str) -> str:
        return self.namespaces.run(script)

    def query(self, command: str) -> Any:
        return json.loads(self.run(f"quorate -o json {command}"))


class Lab:
    """The network 10.78.0.0/24 and fd78::/64, with the machines still powered off."""

    def __init__(self, tool: Path) -> None:
        self.directory = Path(tempfile.mkdtemp(prefix="quorate-upgrade-"))
        self.tool, self.shared = tool, self.directory / "shared"
        self.client = Namespaces("client", ["--net"], [tool, "hold", "switch", self.directory])
        self.client.run("""
            ip link add lan up address 02:00:00:00:00:fe type bridge mcast_snooping 0
            ip address add 10.78.0.254/24 dev lan
            ip address add fd78::fe/64 dev lan nodad""")
        shutil.copytree(Path(__file__).with_name("files"), self.shared)
        subprocess.run(["./build", REPOSITORY], cwd=self.shared, check=True)
        self.machines = [Machine(self, number) for number in (1, 2, 3)]

    def running(self) -> list[Machine]:
        return [machine for machine in self.machines if machine.is_on]

    def close(self) -> None:
        for machine in self.running():
            machine.power_off()
        self.client.close()
