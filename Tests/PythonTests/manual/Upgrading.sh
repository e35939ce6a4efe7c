# The page asks for a cluster, and for the settings of a running node.
# test_rolling_upgrade.py tests the upgrade.
source scripts/../Tests/PythonTests/manual/nodes.bash
for n in 1 2 3; do start_node vm$n 127.0.0.1:748$n 127.0.0.1:848$n --data vm$n; done
await_nodes 3
cat >node.yaml <<END
node: { name: vm3, data: vm3 }
cluster: { listen: "127.0.0.1:7483", seeds: ["127.0.0.1:7481"], key_file: cluster.key }
web: { listen: "127.0.0.1:8483" }
END
