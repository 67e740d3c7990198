"""Runs `quorate -o json` on the managed host."""

from __future__ import annotations

import json
import os
from typing import Any

from ansible.module_utils.basic import AnsibleModule

SOCKET = "/run/quorate/quorate.sock"
SETTINGS = "/etc/quorate/node.toml"


def run(module: AnsibleModule, *arguments: str, stdin: str | None = None, tolerate: str | None = None) -> Any:
    """Returns the result, or None after the error named `tolerate`. Any other error fails the task."""
    command = [module.get_bin_path("quorate", required=True), "--cluster", SOCKET, "-o", "json", *arguments]
    status, stdout, stderr = module.run_command(command, data=stdin, expand_user_and_vars=False)
    error = {"message": stderr, "name": f"exit status {status}", "next": "quorate status", "outcome": "unknown"}
    for report in (json.loads(line) for line in stderr.splitlines() if line.startswith("{")):
        if "warning" in report:
            module.warn(report["warning"])
        else:
            error.update(report)
    if status == 0:
        return json.loads(stdout)
    if error["name"] != tolerate:
        module.fail_json(msg="{message} ({name}); next: {next}".format(**error), changed=error["outcome"] != "refused")
    return None


def node_status(module: AnsibleModule) -> Any:
    """Returns None only if the machine is certainly not a node."""
    if not os.path.exists(SETTINGS) and not os.path.exists(SOCKET):
        return None
    return run(module, "node", "status", tolerate="ERROR_CLUSTER_NOT_INSTALLED")
