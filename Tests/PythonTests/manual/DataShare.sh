# The page asks for a node.
source scripts/../Tests/PythonTests/manual/nodes.bash
start_node vm1 127.0.0.1:7481 127.0.0.1:8481 --data vm1
await_nodes 1
