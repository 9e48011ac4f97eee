services:
  nats:
    command: nats-server -c /etc/nats.conf
    environment:
      SYNC_INTERVAL: ${SYNC_INTERVAL:-120s} # the default of NATS
      GOMAXPROCS: 1 # avoids a race at the start, after which a node sends no Raft message
    expose: [4222]
    volumes:
      - ./nats.conf:/etc/nats.conf:ro
      - /data
    deploy: {replicas: 3}
    x-torture:
      alive: {port: 8222, path: /varz}
      ready: {port: 8222, path: /healthz}
      recipe: {suite: trixie, packages: [nats-server]}
