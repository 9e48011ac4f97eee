# One Redis 7. README.md has the commands.
services:
  redis:
    command: redis-server --dir /data --protected-mode no --appendonly yes --appendfsync ${APPENDFSYNC:-always}
    user: app
    expose: [6379]
    volumes: [/data]
    x-torture:
      recipe: {suite: bookworm, packages: [redis-server, redis-sentinel]}
      alive: {send: "PING\r\n", want: PONG}
