# Lets the nodes of compose.yaml run users' Python functions:
#   docker compose -f cluster-configs/compose/compose.yaml -f cluster-configs/compose/functions.yaml up --build
# The sandbox needs namespaces, mounts and an uncovered /proc, so this weakens the container around the node.
# With `docker run`, pass each value of security_opt to --security-opt. Podman calls the last one unmask=ALL.
x-functions: &functions
  build: { args: { PACKAGES: bubblewrap python3-xarray python3-scipy python3-cloudpickle } }
  security_opt: ["seccomp=unconfined", "apparmor=unconfined", "systempaths=unconfined"]
  # Root needs this capability to map itself into a user namespace.
  cap_add: [SETFCAP]
  environment: { ARBUTUS_WORK_PYTHON: /usr/bin/python3 }

services:
  vm1: *functions
  vm2: *functions
  vm3: *functions
