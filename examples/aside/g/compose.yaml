# A payment service on DBOS Transact: a server and PostgreSQL.
services:
  app:
    command: /server
    environment:
      GRACE_MS: ${GRACE_MS:-1000}
    expose: [8000]
    volumes: ["${BIN:-/tmp/clients}/g:/server:ro"]
    restart: unless-stopped
    depends_on: {db: {condition: service_healthy}}
    x-torture:
      treat: node
      alive: /health
      survives: [power, stop, disk]
      settings:
        GRACE_MS: [1000, 100, 3000]
      recipe: &recipe {suite: bookworm, packages: [postgresql-15]}
  db:
    command: sh /start.sh
    user: app
    expose: [5432]
    volumes: [/data, ../postgres/start.sh:/start.sh:ro, ./schema.sql:/schema.sql:ro]
    stop_signal: SIGINT
    healthcheck: {test: /usr/lib/postgresql/15/bin/pg_isready -h 127.0.0.1}
    x-torture:
      treat: internal
      recipe: *recipe
