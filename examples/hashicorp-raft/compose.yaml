# Three nodes of the store in ./server. docs/examples.md has the commands.
services:
  store:
    command:
      - sh
      - -c
      - exec /server -name $$TORTURE_NODE -founders n1,n2,n3 -local-reads=${LOCAL_READS:-0} -no-sync=${NO_SYNC:-0}
    expose: [8000]
    volumes:
      - ${BIN:-/tmp/clients}/server:/server:ro
      - /data
    deploy: {replicas: 3}
    x-torture:
      alive: /health
      leader: {path: /role, want: Leader}
      recipe: {suite: bookworm, packages: [curl]}
