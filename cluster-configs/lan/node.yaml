# One node on each VM of a LAN. Copy this file to /etc/arbutus/node.yaml on each VM and change what says "this VM";
# the cluster key is the same file everywhere:
#   umask 077; arbutus key new > /etc/arbutus/cluster.key      # once, then scp it to the others
#   arbutus node --config /etc/arbutus/node.yaml --check       # says all that is wrong; without --check it starts
# Open TCP and UDP 7480 between the VMs. With UDP blocked the cluster works too, over TCP.
node:
  name: vm1                       # this VM; for people: logs and pages show it
  data: /var/lib/arbutus          # a local disk with room for the tasks of the jobs that run
cluster:
  listen: "0.0.0.0:7480"
  advertise: "vm1:7480"           # this VM, as the others reach it: a name that DNS knows, or an address
  seeds: ["vm1:7480", "vm2:7480"] # the same list everywhere; two or three that are usually up
  key_file: /etc/arbutus/cluster.key
web:
  listen: "127.0.0.1:8480"        # for other machines: a reverse proxy with TLS (../reverse-proxy), or
                                  # "0.0.0.0:8480" together with token_file
  users: all                      # without a token: all users of this machine, a proxy among them
  # advertise: "https://vm1.example.org"    # this VM, as browsers reach its pages; other nodes' pages link it
  # token_file: /etc/arbutus/web.token       # arbutus key new makes one; starting and stopping jobs needs it
  # private: true                           # reading needs the token, too; /healthz and /readyz stay open
  # names: ["arbutus.example.org"]          # the node's names besides localhost; requests for others are refused.
                                            # Without a token a proxy's name has to stand here
  # origins: ["https://maps.example.org"]   # other sites whose pages may ask this node; none by default
work:
  slots: auto                     # one task a core
  memory: 60%
  # Folders whose scenes jobs may read, also on other nodes through the sealed link; nothing outside is ever read.
  scene_roots: ["/data/sentinel"]
# Catalogues that jobs may search besides earth-search, planetary-computer, cdse and earthdaily, whose credentials are
# variables of the node's environment (see Settings.md of the manual).
# sources:
#   mine: { url: "https://stac.example.org/v1", collections: [sentinel-2-l2a], token_file: /etc/arbutus/stac.token }
# A PostgreSQL database from which a team orders mosaics, and where browsers find them. Give it to two or three nodes.
# share:
#   postgres: "postgresql://arbutus@db.example.org/team"   # the password: in ~/.pgpass of the node's user
#   url: "https://mosaics.example.org"
# A folder, or object storage such as s3://bucket/mosaics, whose credentials are variables of the node's environment.
outputs:
  store: /var/lib/arbutus/mosaics
