# The page asks for a running node that can read the sample scenes.
scripts/fetch-scenes .
arbutus node --data node --listen 127.0.0.1:7481 --web 127.0.0.1:8481 --scene-root "$PWD" 2>node.log &
until arbutus members || ! kill -0 $!; do :; done
