# A payment service on River: a server, two workers and PostgreSQL.
services:
  api:
    command: /server
    expose: [8000]
    volumes: ["${BIN:-/tmp/clients}/f:/server:ro"]
    depends_on: {db: {condition: service_healthy}}
    x-torture:
      treat: node
      alive: /health
      survives: [power, stop, disk]
      recipe: &recipe {suite: bookworm, packages: [postgresql-15]}
  worker:
    command: /server worker
    environment:
      JOB_TIMEOUT_MS: ${JOB_TIMEOUT_MS:-2000}
      MAX_WORKERS: ${MAX_WORKERS:-8}
    volumes: ["${BIN:-/tmp/clients}/f:/server:ro"]
    deploy: {replicas: 2}
    restart: unless-stopped
    depends_on: {api: {condition: service_healthy}}
    x-torture:
      port: none
      fatal-log: ["^panic: "]
      settings:
        JOB_TIMEOUT_MS: [2000, 500]
        MAX_WORKERS: [8, 50]
      recipe: *recipe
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
