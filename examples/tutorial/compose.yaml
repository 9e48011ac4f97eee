services:
  store:
    command: python3 /app/server.py
    environment:
      PEERS: n1:8000,n2:8000,n3:8000
    expose: [8000]
    volumes:
      - ./server.py:/app/server.py:ro
      - /data
    deploy: {replicas: 3}
    init: true
    x-torture:
      alive: /health
      recipe: {suite: bookworm, packages: [python3]}
