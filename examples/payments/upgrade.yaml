# An override for compose.yaml: the upgrade of the service to version 2, with its migration.
# Both versions are in service.py. Your own service would name its next image instead.
x-next: &next
  upgrade: {environment: {VERSION: "2"}}
services:
  migrate:
    x-torture:
      <<: *next
      recipe: {suite: bookworm, packages: [python3, python3-psycopg2, postgresql-15, nginx]}
    command: sh /migrate.sh
    environment: {MIGRATION: "${MIGRATION:-expand}"}
    volumes: [./migrate.sh:/migrate.sh:ro]
    depends_on: {db: {condition: service_healthy}}
  app:
    x-torture: *next
    depends_on: {migrate: {condition: service_completed_successfully}}
  worker:
    x-torture: *next
