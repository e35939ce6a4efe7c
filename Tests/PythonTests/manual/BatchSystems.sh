# The page shows a guest among two regular nodes.
source scripts/../Tests/PythonTests/manual/nodes.bash
for n in 1 2; do start_node vm$n 127.0.0.1:748$n 127.0.0.1:848$n --data vm$n; done
start_node spot1 127.0.0.1:7483 127.0.0.1:8483 --guest --leave-when-idle 5m
await_nodes 3
