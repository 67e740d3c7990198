#!/usr/bin/env python3
"""page.py PAGE DISK-ID DEVICE: runs the commands of docs/disks.md on a cluster with one empty disk."""

import json
import re
import subprocess
import sys

page, disk_id, device = sys.argv[1:]

# Placeholders in the page, and their values on this machine.
HERE = {
    r"/dev/disk/by-id/wwn-0x\w+": device,
    r"naa\.\w+|\bID\b": disk_id,
    r"\bNODE\b": "n2",
    r"\bPROPERTY=VALUE\b": "MountOptions=noatime",
}
# Commands that must be refused here, and the expected words.
REFUSED = {
    "quorate disk add ID --mount 1=/srv/data --mount 2=/srv/log": "partition",
    "quorate node confirm-off NODE": "is not off",
    # witness.sh tests this command with such a disk.
    'quorate quorum set --disk "Cluster Disk 1"': "No node sees a disk",
}


def run(command: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["sh", "-c", command], capture_output=True, text=True, check=False)


def free_disk() -> None:
    """Removes the disk and its dependents from the cluster."""
    run("quorate group delete DB --force")
    for disk in json.loads(run("quorate -o json resource list").stdout):
        if disk["type"] == "Physical Disk":
            run(f"quorate resource offline {disk['id']} && quorate resource delete {disk['id']}")


def type_command(command: str) -> None:
    typed = command
    for pattern, here in HERE.items():
        typed = re.sub(pattern, here, typed)
    if command.startswith("quorate disk add"):
        free_disk()
        run("quorate group create DB")
    answer = run(typed)
    if answer.returncode == 2:
        # The page names the command without its required arguments.
        answer = run(f"{typed} --help")
    said = answer.stdout + answer.stderr
    words = REFUSED.get(command)
    print(f"# {typed}\n{said[:600]}", flush=True)
    if (answer.returncode != 0 or words is not None) and (words is None or words not in said):
        sys.exit(f"{typed}: exit status {answer.returncode}")


with open(page, encoding="utf-8") as file:
    text = file.read()
examples = re.findall(r"^    (.*)$", text, re.MULTILINE)
named = [code for code in re.findall(r"`([^`\n]*)`", text) if code.startswith("quorate ")]
# Run the `disk add` commands last, because the other commands refer to the first disk.
for command in examples + sorted(dict.fromkeys(named), key=lambda command: command.startswith("quorate disk add")):
    type_command(command)
free_disk()
