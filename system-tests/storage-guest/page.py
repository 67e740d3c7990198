#!/usr/bin/env python3
"""Types the commands of docs/disks.md, on a cluster with one disk that is empty: page.py PAGE DISK-ID DEVICE"""

import json
import re
import subprocess
import sys

page, disk_id, device = sys.argv[1:]

# What the page calls otherwise than this machine.
HERE = {
    r"/dev/disk/by-id/wwn-0x\w+": device,
    r"naa\.\w+|\bID\b": disk_id,
    r"\bNODE\b": "n2",
    r"\bPROPERTY=VALUE\b": "MountOptions=noatime",
}
# What is refused here, and with which words.
REFUSED = {
    "quorate disk add ID --mount 1=/srv/data --mount 2=/srv/log": "partition",
    "quorate node confirm-off NODE": "is not off",
    # witness.sh has such a disk.
    'quorate quorum set --disk "Cluster Disk 1"': "No node sees a disk",
}


def run(command: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["sh", "-c", command], capture_output=True, text=True, check=False)


def free_disk() -> None:
    """Takes the disk out of the cluster, with what depends on it."""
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
        # It is only named, without what it needs.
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
# The page speaks of its first disk until another one is added.
for command in examples + sorted(dict.fromkeys(named), key=lambda command: command.startswith("quorate disk add")):
    type_command(command)
free_disk()
