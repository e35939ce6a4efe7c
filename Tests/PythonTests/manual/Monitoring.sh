# The page asks for three nodes that can read the forest.
source scripts/../Tests/PythonTests/manual/nodes.bash
scripts/fetch-forest forest.nc
for n in 1 2 3; do start_node vm$n 127.0.0.1:748$n 127.0.0.1:848$n --data vm$n; done
await_nodes 3
