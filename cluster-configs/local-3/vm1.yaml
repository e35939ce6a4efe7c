# Node 1 of three on one machine; the others are vm*.yaml beside it. From the repository's folder:
#   for n in 1 2 3; do .build/release/arbutus node --config cluster-configs/local-3/vm$n.yaml & done
#   .build/release/arbutus members --node http://127.0.0.1:18481
# Without cluster.key_file a node listens on loopback only, which is what this needs.
node:
  name: vm1
  data: out/local-3/vm1          # journal, key, finished tasks; made when it is missing
cluster:
  listen: "127.0.0.1:17481"      # TCP and UDP
  seeds: ["127.0.0.1:17481", "127.0.0.1:17482"]   # two are enough: every node learns of every other
web:
  listen: "127.0.0.1:18481"
work:
  slots: 1                        # tasks at a time; "auto" would be one per core on each of the three nodes
  memory: 1GB
