#!/usr/bin/python

from __future__ import annotations

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.cli import node_status, run

DOCUMENTATION = """
module: node_info
author: The Quorate authors
short_description: Find out whether a machine is a node
description: Fails if the machine has the settings of a node, but its service does not answer.
options:
  with_join_code:
    description: Also return the join code of a machine that is not a node. Use C(no_log) with it.
    type: bool
    default: false
"""

EXAMPLES = """
- quorate.cluster.node_info:
  register: machine
"""

RETURN = """
is_node:
  description: If true, the other members are those of C(quorate -o json node status).
  type: bool
  returned: always
join_code:
  description: The code for M(quorate.cluster.node); empty in check mode.
  type: str
  returned: if the machine is not a node
"""


def main() -> None:
    module = AnsibleModule({"with_join_code": {"type": "bool", "default": False}}, supports_check_mode=True)
    status = node_status(module)
    if status:
        for warning in status.pop("warnings"):
            module.warn(warning)
        module.exit_json(is_node=True, **status)
    is_wanted = module.params["with_join_code"] and not module.check_mode
    module.exit_json(is_node=False, join_code=run(module, "node", "join-code")["code"] if is_wanted else "")


if __name__ == "__main__":
    main()
