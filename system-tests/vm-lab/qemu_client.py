#!/usr/bin/python3
"""Talks to QEMU's monitor and to its guest agent, which both speak QMP.

    qemu_client.py monitor SOCKET SECONDS WORD...    prints the monitor's answer to a command
    qemu_client.py exec SOCKET SECONDS WORD...       runs a program in the guest, and passes on its output and status

Exits with 125 if the request fails, or has no result within SECONDS.
"""

import base64
import json
import signal
import socket
import sys
import time
from typing import Any

NO_RESULT = 125


class Connection:
    def __init__(self, path: str) -> None:
        peer = socket.socket(socket.AF_UNIX)
        peer.connect(path)
        self.stream = peer.makefile("rwb")

    def send(self, command: str, arguments: dict[str, object]) -> None:
        self.stream.write(json.dumps({"execute": command, "arguments": arguments}).encode() + b"\n")
        self.stream.flush()

    def call(self, command: str, arguments: dict[str, object]) -> Any:
        self.send(command, arguments)
        # The monitor also sends a greeting and events.
        for line in self.stream:
            message = json.loads(line)
            if "error" in message:
                raise OSError(message["error"]["desc"])
            if "return" in message:
                return message["return"]
        raise ConnectionError("QEMU has closed the connection")

    def synchronize(self) -> None:
        """Skips answers that earlier callers did not wait for: the agent's serial port knows no connections."""
        token = time.monotonic_ns()
        self.send("guest-sync", {"id": token})
        for line in self.stream:
            if str(token).encode() in line:
                return
        raise ConnectionError("QEMU has closed the connection")


def ask_monitor(monitor: Connection, words: list[str]) -> int:
    monitor.call("qmp_capabilities", {})
    print(monitor.call("human-monitor-command", {"command-line": " ".join(words)}), end="")
    return 0


def execute(agent: Connection, words: list[str]) -> int:
    agent.synchronize()
    process = agent.call("guest-exec", {"path": words[0], "arg": words[1:], "capture-output": True})
    pause = 0.2
    while not (status := agent.call("guest-exec-status", process))["exited"]:
        time.sleep(pause)
        # The agent logs every poll, which takes CPU time from the program.
        pause = min(pause * 1.5, 2)
    sys.stdout.buffer.write(base64.b64decode(status.get("out-data", "")))
    sys.stderr.buffer.write(base64.b64decode(status.get("err-data", "")))
    if "signal" in status:
        return 128 + int(status["signal"])
    return int(status["exitcode"])


def time_out(_signal: int, _frame: object) -> None:
    raise TimeoutError("timed out")


def main() -> int:
    mode, path, seconds, *words = sys.argv[1:]
    action = {"monitor": ask_monitor, "exec": execute}[mode]
    signal.signal(signal.SIGALRM, time_out)
    signal.alarm(int(seconds))
    try:
        return action(Connection(path), words)
    except (OSError, ValueError, KeyError) as error:
        print(f"{path}: {error}", file=sys.stderr)
        return NO_RESULT


if __name__ == "__main__":
    sys.exit(main())
