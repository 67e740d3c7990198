#!/usr/bin/python

from __future__ import annotations

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.cli import node_status, run

DOCUMENTATION = """
module: node
author: The Quorate authors
short_description: Make a machine a node
description: Creates a cluster with the managed host as its first node, or adds a machine to the cluster of that host.
options:
  name: {description: Name of the node., type: str, required: true}
  address: {description: IP address at which the other nodes reach it., type: str, required: true}
  new_cluster: {description: Name of the cluster to create., type: str}
  join_code: {description: Join code of the machine to add., type: str}
"""

EXAMPLES = """
- quorate.cluster.node: {name: n2, address: 10.0.0.2, join_code: "{{ machine.join_code }}"}
  delegate_to: n1
"""

RETURN = """"""


def main() -> None:
    arguments = {
        "name": {"required": True},
        "address": {"required": True},
        "new_cluster": {},
        "join_code": {"no_log": True},
    }
    either = [("new_cluster", "join_code")]
    module = AnsibleModule(arguments, mutually_exclusive=either, required_one_of=either, supports_check_mode=True)
    name, address, cluster, code = (module.params[key] for key in arguments)
    status = node_status(module)
    if cluster:
        command = ["cluster", "create", f"--node-name={name}", f"--address={address}", "--", cluster]
        exists = status and (status["cluster_name"].lower(), status["node_name"]) == (cluster.lower(), name)
    else:
        command = ["node", "add", f"--code={code}", f"--address={address}", "--", name]
        node = status and run(module, "node", "show", "--", name, tolerate="ERROR_CLUSTER_NODE_NOT_FOUND")
        is_running = node and node["state"] in ("Up", "Paused")
        exists = is_running and address in (node["address"], node["address"].rpartition(":")[0].strip("[]"))
    if exists:
        module.exit_json(changed=False)
    if not module.check_mode:
        run(module, *command)
    module.exit_json(changed=True, diff={"before": "", "after": f"node {name} at {address}\n"})


if __name__ == "__main__":
    main()
