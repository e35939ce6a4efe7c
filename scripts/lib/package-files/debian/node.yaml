# The settings of this machine's node. Unchanged, they run a single node:
#   systemctl enable --now arbutus      # then http://localhost:8480/
# For a cluster, create a key once, and give every machine the same key and seeds:
#   umask 077; arbutus key new > /etc/arbutus/cluster.key; chown arbutus /etc/arbutus/cluster.key
# `arbutus node --help` lists all settings.
node:
  data: /var/lib/arbutus
outputs:
  store: /var/lib/arbutus/mosaics
web:
  listen: "127.0.0.1:8480"
  users: all                          # all users of this machine may connect
# cluster:
#   listen: "[::]:7480"               # IPv4 and IPv6
#   advertise: "vm1:7480"             # the address at which other nodes reach this one
#   seeds: ["vm1:7480", "vm2:7480"]   # two or three nodes that are usually up
#   key_file: /etc/arbutus/cluster.key
# work:
#   scene_roots: ["/data/sentinel"]   # scenes that the cluster may read
