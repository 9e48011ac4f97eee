# DEFECT=0 is the correct service; DEFECT=1 to 6 each switch on one defect.
services:
  api:
    build: .
    command: [api]
    x-torture: {answers-within: 1s}
    environment:
      DEFECT: ${DEFECT:-0}
    ports:
      - "127.0.0.1:8080:8080"
    depends_on:
      store: {condition: service_healthy}
      broker: {condition: service_healthy}
      warehouse: {condition: service_healthy}
    healthcheck:
      test: [CMD, /orders, health]
      interval: 2s
      timeout: 2s
      retries: 15
    restart: unless-stopped

  worker:
    build: .
    command: [worker]
    environment:
      DEFECT: ${DEFECT:-0}
    depends_on:
      broker: {condition: service_healthy}
      warehouse: {condition: service_healthy}
    healthcheck:
      test: [CMD, /orders, health]
      interval: 2s
      timeout: 2s
      retries: 15
    restart: unless-stopped

  warehouse:
    build: .
    command: [warehouse]
    environment:
      DEFECT: ${DEFECT:-0}
    depends_on:
      store: {condition: service_healthy}
    healthcheck:
      test: [CMD, /orders, health]
      interval: 2s
      timeout: 2s
      retries: 15
    restart: unless-stopped

  store:
    x-torture: {recipe: {suite: bookworm, packages: [postgresql-15]}}
    user: app
    command: [/bin/sh, /start.sh]
    stop_signal: SIGINT
    volumes:
      - ./deploy/store.sh:/start.sh:ro
      - store-data:/data
    healthcheck:
      test: [CMD, /usr/lib/postgresql/15/bin/pg_isready, -h, 127.0.0.1, -U, app, -d, postgres]
      interval: 2s
      timeout: 2s
      retries: 30
    restart: unless-stopped

  broker:
    x-torture: {recipe: {suite: bookworm, packages: [redis-server]}}
    user: app
    command: [/bin/sh, /start.sh]
    volumes:
      - ./deploy/broker.sh:/start.sh:ro
      - broker-data:/data
    healthcheck:
      test: [CMD, /usr/bin/redis-cli, -e, ping]
      interval: 2s
      timeout: 2s
      retries: 30
    restart: unless-stopped

volumes:
  store-data:
  broker-data:
