# Three nodes of PostgreSQL 15 under Patroni 3.0, and one etcd for their lease. README.md has the commands.
services:
  db:
    command:
      - sh
      - -ec
      - |
        sed "s/@NODE@/$$TORTURE_NODE/; s/@SYNCHRONOUS@/${SYNCHRONOUS:-false}/" /etc/patroni.yaml >/tmp/patroni.yaml
        rm -f /data/pg/postmaster.pid # a crash leaves it
        exec patroni /tmp/patroni.yaml
    user: app
    init: true # Patroni would otherwise start an init process of its own
    expose: [5432]
    volumes: [/data, ./patroni.yaml:/etc/patroni.yaml:ro]
    deploy: {replicas: 3}
    depends_on: {etcd: {condition: service_healthy}}
    x-torture:
      boot: 2m
      alive: {port: 8008}
      ready: {port: 8008, path: /health}
      leader: {port: 8008, path: /primary}
      events:
        promotion: promoted self to leader
        rewind: running pg_rewind
      recipe: {suite: bookworm, packages: [patroni, python3-etcd, postgresql-15]}
  etcd:
    command: etcd --data-dir /data/etcd --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://etcd:2379
    expose: [2379]
    volumes: [/data]
    healthcheck:
      test: etcdctl endpoint health
    x-torture:
      treat: internal
      recipe: {suite: bookworm, packages: [etcd-server, etcd-client]}
