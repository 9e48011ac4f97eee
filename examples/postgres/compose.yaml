# One PostgreSQL 15. README.md has the commands.
services:
  db:
    command: sh /start.sh
    user: app
    expose: [5432]
    volumes: [/data, ./start.sh:/start.sh:ro]
    stop_signal: SIGINT
    healthcheck:
      test: /usr/lib/postgresql/15/bin/pg_isready --host 127.0.0.1
    x-torture:
      recipe: {suite: bookworm, packages: [postgresql-15]}
