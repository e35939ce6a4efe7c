#cloud-config
# Turns a new Debian 12 machine into a guest of a cluster, as for spot machines. Without the line ARBUTUS_NODE_GUEST it
# becomes a node that keeps jobs and mosaics. Change the seeds, the key, and the URL of the package that
# scripts/package makes. Open TCP and UDP 7480 between the machines.
#
# Every process on the machine can read user data. Where that matters, leave the key out, and fetch it in runcmd from
# your cloud's secret manager.
write_files:
  - path: /etc/arbutus/environment
    permissions: "0600"
    content: |
      ARBUTUS_NODE_GUEST=true
      ARBUTUS_CLUSTER_LISTEN=[::]:7480
      ARBUTUS_CLUSTER_SEEDS=vm1:7480,vm2:7480
      ARBUTUS_CLUSTER_KEY_FILE=/etc/arbutus/cluster.key
  - path: /etc/arbutus/cluster.key
    permissions: "0600"
    content: the 64 digits of your cluster.key
package_update: true
packages: [curl, ca-certificates]
runcmd:
  - [curl, --fail, --location, --retry, "5", --output, /tmp/arbutus.deb, "https://files.example.org/arbutus.deb"]
  - [apt-get, install, --yes, --no-install-recommends, /tmp/arbutus.deb]
  - [chown, arbutus, /etc/arbutus/cluster.key]
  - [systemctl, enable, --now, arbutus]
