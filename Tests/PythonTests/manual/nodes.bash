# Starts the nodes that the pages on operation ask for. The first node is the seed of the others.

# `node --check` would report the options of the tests as unknown settings.
for name in "${!ARBUTUS_@}"; do [ "$name" = ARBUTUS_NODES ] || unset "$name"; done

# start_node NAME LISTEN WEB [OPTION…]
start_node() {
    [ -f cluster.key ] || (umask 077; arbutus key new >cluster.key)
    seed=${seed:-$2}
    arbutus node --name "$1" --listen "$2" --web "$3" --seed "$seed" --key-file cluster.key --slots 1 \
        --scene-root "$PWD" "${@:4}" 2>"$1.log" &
}

# await_nodes COUNT: waits until that many nodes are alive, and fails if the last one has not started.
await_nodes() {
    until [ "$(arbutus members 2>/dev/null | grep -c ' alive ')" = "$1" ]; do
        kill -0 $! || return
        sleep 0.2
    done
}
