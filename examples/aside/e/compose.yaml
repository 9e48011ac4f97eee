# A cluster of seaweedfs/raft.
services:
  store:
    command: /server
    environment:
      HEARTBEAT_MS: ${HEARTBEAT_MS:-50}
    expose: [8000, 9000]
    volumes:
      - ${BIN:-/tmp/clients}/e:/server:ro
      - /data
    deploy: {replicas: "${REPLICAS:-3}"}
    x-torture:
      port: 8000
      alive: /health
      leader: {path: /role, want: leader}
      replica: /replica
      admin:
        snapshot: curl -fsS -X POST localhost:8000/admin/snapshot
      survives: [power]
      settings:
        REPLICAS: [3, 5]
        HEARTBEAT_MS: [50, 200]
      events:
        snapshot: taking a snapshot
        catch-up: "state: snapshotting"
        election: "state: candidate"
      recipe: {suite: bookworm, packages: [curl]}
