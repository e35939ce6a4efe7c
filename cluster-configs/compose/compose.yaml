# Three nodes and the team's database in containers. Once, from the repository's folder on Debian 12:
#   scripts/package
#   umask 077; .build-package/release/arbutus key new > cluster.key; .build-package/release/arbutus key new > web.token
# Then, with a password of your own for the database:
#   DATABASE_PASSWORD=… docker compose -f cluster-configs/compose/compose.yaml up
# The web UI is at http://127.0.0.1:8481 to 8483. Put scenes in ./scenes next to this file; vm2 and vm3 read
# them through vm1. Programs reach the database at 127.0.0.1:5432, as the user arbutus.
x-node: &node
  image: arbutus
  build: { context: ../.., dockerfile: cluster-configs/compose/Dockerfile }
  restart: on-failure
  stop_grace_period: 60s
  secrets: [cluster.key, web.token]
  # Secret files keep their owner and mode, so the container runs as root, with only the capability to read them.
  user: root
  cap_drop: [ALL]
  cap_add: [DAC_OVERRIDE]
  security_opt: ["no-new-privileges:true"]
  environment: &settings
    ARBUTUS_CLUSTER_LISTEN: "[::]:7480"
    ARBUTUS_CLUSTER_SEEDS: "vm1:7480,vm2:7480"
    ARBUTUS_CLUSTER_KEY_FILE: /run/secrets/cluster.key
    ARBUTUS_NODE_DATA: /var/lib/arbutus
    ARBUTUS_WEB_LISTEN: "0.0.0.0:8480"
    ARBUTUS_WEB_TOKEN_FILE: /run/secrets/web.token
    ARBUTUS_SHARE_POSTGRES: "postgresql://arbutus@database/team"
    PGPASSWORD: "${DATABASE_PASSWORD:?set it to a password for the database}"

services:
  database:
    image: postgres:17
    restart: on-failure
    ports: ["127.0.0.1:5432:5432"]
    volumes: ["database:/var/lib/postgresql/data"]
    environment:
      POSTGRES_USER: arbutus
      POSTGRES_DB: team
      POSTGRES_PASSWORD: "${DATABASE_PASSWORD:?set it to a password for the database}"
  vm1:
    <<: *node
    hostname: vm1
    ports: ["127.0.0.1:8481:8480"]
    volumes: ["vm1:/var/lib/arbutus", "./scenes:/data/scenes:ro"]
    environment:
      <<: *settings
      ARBUTUS_NODE_NAME: vm1
      ARBUTUS_CLUSTER_ADVERTISE: "vm1:7480"
      ARBUTUS_WEB_ADVERTISE: "127.0.0.1:8481"   # the port above, as browsers on this machine reach it
      ARBUTUS_WORK_SCENE_ROOTS: /data/scenes
  vm2:
    <<: *node
    hostname: vm2
    ports: ["127.0.0.1:8482:8480"]
    volumes: ["vm2:/var/lib/arbutus"]
    environment:
      <<: *settings
      ARBUTUS_NODE_NAME: vm2
      ARBUTUS_CLUSTER_ADVERTISE: "vm2:7480"
      ARBUTUS_WEB_ADVERTISE: "127.0.0.1:8482"   # the port above, as browsers on this machine reach it
  vm3:
    <<: *node
    hostname: vm3
    ports: ["127.0.0.1:8483:8480"]
    volumes: ["vm3:/var/lib/arbutus"]
    environment:
      <<: *settings
      ARBUTUS_NODE_NAME: vm3
      ARBUTUS_CLUSTER_ADVERTISE: "vm3:7480"
      ARBUTUS_WEB_ADVERTISE: "127.0.0.1:8483"   # the port above, as browsers on this machine reach it

secrets:
  cluster.key: { file: ../../cluster.key }
  web.token: { file: ../../web.token }
volumes: { database: {}, vm1: {}, vm2: {}, vm3: {} }
