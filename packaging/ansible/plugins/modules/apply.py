#!/usr/bin/python

from __future__ import annotations

import json
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.cli import node_status, run

DOCUMENTATION = """
module: apply
author: The Quorate authors
short_description: Change a cluster to match a configuration file
description: Runs C(quorate apply) on one node. If any part of the file is refused, nothing changes.
options:
  content: {description: The file in the format of C(quorate export)., type: str, required: true}
  prune: {description: Also delete what the file omits., type: bool, default: false}
  reason: {description: Shown in C(quorate history)., type: str, default: Ansible}
"""

EXAMPLES = """
- quorate.cluster.apply:
    content: "{{ lookup('ansible.builtin.template', 'cluster.yaml.j2') }}"
  run_once: true
"""

RETURN = """
change:
  description: The number for C(quorate revert).
  type: int
  returned: changed
to_restart:
  description: Running resources that use their new properties only after a restart.
  type: list
  returned: success
"""


def describe(objects: list[dict[str, Any]], side: str) -> str:
    """Lists the changed objects with their values `before` or `after` the change."""
    lines = []
    for changed in objects:
        if changed["fate"] != {"before": "made", "after": "deleted"}[side]:
            lines.append(f"{changed['kind']} {changed['name']}:\n")
            values = (value for value in changed["values"] if value[side] is not None)
            lines += [f"  {value['name']}: {json.dumps(value[side], ensure_ascii=False)}\n" for value in values]
    return "".join(lines)


def main() -> None:
    arguments = {
        "content": {"required": True},
        "prune": {"type": "bool", "default": False},
        "reason": {"default": "Ansible"},
    }
    # The file may have passwords, and must not go to the system log of the node.
    module = AnsibleModule(arguments, supports_check_mode=True, no_log=True)
    content, prune, reason = (module.params[key] for key in arguments)
    if module.check_mode and not node_status(module):
        module.exit_json(changed=True, to_restart=[], diff={"before": "", "after": content})
    flags = [flag for flag, is_set in [("--prune", prune), ("--dry-run", module.check_mode)] if is_set]
    result = run(module, "apply", "-", f"--reason={reason}", *flags, stdin=content or "\n")
    objects, to_restart = result["objects"], result["to_restart"]
    if to_restart:
        module.warn(f"Restart these resources for the change to take effect: {', '.join(to_restart)}")
    diff = {side: describe(objects, side) for side in ("before", "after")}
    module.exit_json(changed=bool(objects), change=result["change"], to_restart=to_restart, diff=diff)


if __name__ == "__main__":
    main()
