# The page asks for a node with an admin token.
source scripts/../Tests/PythonTests/manual/nodes.bash
(umask 077; arbutus key new >web.token)
export ARBUTUS_TOKEN=$(cat web.token)
start_node vm1 127.0.0.1:7481 127.0.0.1:8481 --data vm1 --web-token-file web.token
await_nodes 1
