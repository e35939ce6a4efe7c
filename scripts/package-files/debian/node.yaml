# The settings of this machine's node. As they stand they make a cluster of one machine:
#   systemctl enable --now arbutus      # then http://localhost:8480/
# For a cluster, the same key and the same seeds go to every machine:
#   umask 077; arbutus key new > /etc/arbutus/cluster.key; chown arbutus /etc/arbutus/cluster.key
# `arbutus node --help` names all settings.
node:
  data: /var/lib/arbutus
outputs:
  store: /var/lib/arbutus/mosaics
web:
  listen: "127.0.0.1:8480"
  users: all                          # of this machine
# cluster:
#   listen: "0.0.0.0:7480"
#   advertise: "vm1:7480"             # this machine, as the others reach it
#   seeds: ["vm1:7480", "vm2:7480"]   # two or three that are usually up
#   key_file: /etc/arbutus/cluster.key
# work:
#   scene_roots: ["/data/sentinel"]   # scenes that the cluster may read
