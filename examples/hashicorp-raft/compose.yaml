# Three nodes of the store in ./server. README.md has the commands.
services:
  store:
    command:
      - sh
      - -c
      - exec /server -name $$TORTURE_NODE -founders $$TORTURE_NODES -local-reads=${LOCAL_READS:-0} -no-sync=${NO_SYNC:-0}
        -snapshot-interval=${SNAPSHOT_INTERVAL:-2m} -snapshot-threshold=${SNAPSHOT_THRESHOLD:-8192} -trailing-logs=${TRAILING_LOGS:-16}
        -election-timeout=${ELECTION_TIMEOUT:-500ms} -pre-vote=${PRE_VOTE:-true}
        -max-append-entries=${MAX_APPEND_ENTRIES:-64} -batch-apply=${BATCH_APPLY:-false}
    expose: [8000]
    volumes:
      - ${BIN:-/tmp/clients}/server:/server:ro
      - /data
    deploy: {replicas: "${REPLICAS:-3}"}
    x-torture:
      alive: /health
      leader: {path: /role, want: Leader}
      replica: /replica
      members: # a follower passes these requests on to the leader
        list: curl -fsS localhost:8000/members
        remove: curl -fsS -X DELETE localhost:8000/members/$$TORTURE_TARGET
        add: curl -fsS -X PUT localhost:8000/members/$$TORTURE_TARGET
      admin:
        snapshot: curl -fsS -X POST localhost:8000/snapshot
        transfer: {run: curl -fsS -X POST localhost:8000/transfer/$$TORTURE_TARGET, at: leader}
      survives: [power, clock]
      events:
        snapshot: starting snapshot up to
        catch-up: copied to local snapshot
        truncation: clearing log suffix
      recipe: {suite: bookworm, packages: [curl]}
      settings: # a hunt draws these variables
        REPLICAS: [3, 5]
        SNAPSHOT_INTERVAL: [2m, 2s, 300ms]
        SNAPSHOT_THRESHOLD: [8, 128]
        TRAILING_LOGS: [16, 1, 0]
        ELECTION_TIMEOUT: [500ms, 250ms]
        PRE_VOTE: [true, false]
        MAX_APPEND_ENTRIES: [64, 8]
        BATCH_APPLY: [false, true]
