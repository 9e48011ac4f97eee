# The command in compose.yaml replaces the words between @ signs.
scope: example
name: @NODE@
restapi: {listen: "0.0.0.0:8008", connect_address: "@NODE@:8008"}
etcd3: {host: "etcd:2379"}
bootstrap:
  dcs:
    ttl: 20 # the leader's lease, in seconds
    loop_wait: 2
    retry_timeout: 8
    synchronous_mode: @SYNCHRONOUS@
    synchronous_mode_strict: @SYNCHRONOUS@
    postgresql: {use_pg_rewind: true}
  initdb: [no-locale, {encoding: UTF8}]
  pg_hba: [host all all all trust, host replication all all trust]
postgresql:
  listen: 0.0.0.0:5432
  connect_address: "@NODE@:5432"
  data_dir: /data/pg
  bin_dir: /usr/lib/postgresql/15/bin
  pgpass: /tmp/pgpass
  parameters: {unix_socket_directories: /tmp}
  basebackup: {checkpoint: fast}
  authentication:
    superuser: {username: postgres}
    replication: {username: replicator}
