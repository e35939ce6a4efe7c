# One node on each VM of a LAN. Copy this file to /etc/arbutus/node.yaml on each VM and edit the lines marked "this VM";
# the cluster key is the same file everywhere:
#   umask 077; arbutus key new > /etc/arbutus/cluster.key      # once, then scp it to the others
#   arbutus node --config /etc/arbutus/node.yaml --check       # checks the settings without starting the node
# Open TCP and UDP 7480 between the VMs. With UDP blocked the cluster works too, over TCP.
node:
  name: vm1                       # this VM's name in logs and in the web UI
  data: /var/lib/arbutus          # a local disk with free space for the results of running jobs
cluster:
  listen: "[::]:7480"             # IPv4 and IPv6
  advertise: "vm1:7480"           # the host name or IP address at which other nodes reach this VM
  seeds: ["vm1:7480", "vm2:7480"] # the same list everywhere; two or three nodes that are usually up
  key_file: /etc/arbutus/cluster.key
web:
  listen: "127.0.0.1:8480"        # for other machines: a reverse proxy with TLS (../reverse-proxy), or
                                  # "0.0.0.0:8480" together with token_file
  users: all                      # without a token, all local users may connect, including a proxy
  # advertise: "https://vm1.example.org"    # the URL of this VM's web UI, for links from other nodes
  # token_file: /etc/arbutus/web.token       # required to control jobs; create it with: arbutus key new
  # private: true                           # reading needs the token, too; /healthz and /readyz stay open
  # names: ["arbutus.example.org"]          # the node's names besides localhost; requests for others are refused.
                                            # Without a token you must list the proxy's host name here
  # origins: ["https://maps.example.org"]   # other sites that may call this node's API; none by default
work:
  slots: auto                     # one task per core
  memory: 60%
  # Jobs may read local scenes only from these folders. Other nodes read them over an encrypted connection.
  scene_roots: ["/data/sentinel"]
# Catalogues that jobs may search besides earth-search, planetary-computer, cdse and earthdaily, whose credentials are
# variables of the node's environment (see Settings.md of the manual).
# sources:
#   mine: { url: "https://stac.example.org/v1", collections: [sentinel-2-l2a], token_file: /etc/arbutus/stac.token }
#   cdse: { cluster_connections: 4 }   # the concurrent requests of all nodes together
# A PostgreSQL database from which a team orders mosaics, and where browsers find them. Give it to two or three nodes.
# share:
#   postgres: "postgresql://arbutus@db.example.org/team"   # the password: in ~/.pgpass of the node's user
#   url: "https://mosaics.example.org"
# A folder, or object storage such as s3://bucket/mosaics, whose credentials are variables of the node's environment.
outputs:
  store: /var/lib/arbutus/mosaics
  # old_versions: delete   # in object storage, a schedule then deletes the versions that it no longer keeps
