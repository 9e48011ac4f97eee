# One MariaDB 10.11. README.md has the commands.
services:
  db:
    command:
      - sh
      - -ec
      - |
        [ -d /data/db ] || mariadb-install-db --no-defaults --datadir=/data/db --innodb-log-file-size=8M
        exec mariadbd --no-defaults --datadir=/data/db --innodb-log-file-size=8M --socket=/tmp/mariadb.sock \
          --innodb-buffer-pool-size=${BUFFER_POOL:-128M} --innodb-max-dirty-pages-pct=${DIRTY_PAGES:-90} \
          --skip-grant-tables --skip-name-resolve --innodb-snapshot-isolation=${SNAPSHOT_ISOLATION:-OFF} ${BINLOG:+--log-bin=binlog --sync-binlog=1}
    user: app
    expose: [3306]
    volumes: [/data]
    healthcheck:
      test: mariadb --no-defaults --socket=/tmp/mariadb.sock -e 'SELECT 1'
    x-torture:
      events:
        recovery: Starting crash recovery
      recipe: {suite: bookworm, packages: [mariadb-server]}
      settings: # a hunt draws these variables
        BUFFER_POOL: [128M, 16M]
        DIRTY_PAGES: [90, 0]
