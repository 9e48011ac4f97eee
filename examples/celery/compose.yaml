# Debian 12 (bookworm) has Celery 5.2.6. With SUITE=trixie, the release is 5.5.2.
x-app: &app
  working_dir: /app
  user: app
  volumes: ["./app.py:/app/app.py:ro"]
  depends_on: [broker, store]
  restart: unless-stopped
  x-torture:
    recipe:
      suite: ${SUITE:-bookworm}
      packages: [python3-celery, python3-redis, python3-flask, gunicorn]

x-redis: &redis
  command: redis-server --dir /data --appendonly yes --appendfsync always --protected-mode no
  expose: [6379]
  volumes: [/data]
  restart: unless-stopped
  x-torture:
    recipe: {suite: bookworm, packages: [redis-server]}

services:
  web:
    <<: *app
    command: gunicorn --bind 0.0.0.0:8000 --threads 4 app:web
    ports: ["8000:8000"]
  worker:
    <<: *app
    command: python3 -m celery -A app.queue worker --concurrency 2 --loglevel INFO
  broker: *redis
  store: *redis
