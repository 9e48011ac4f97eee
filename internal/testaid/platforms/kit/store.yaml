# The test store vault, with all that faults need. DEFECT breaks it.
services:
  store:
    image: vault:1
    command: [/vault, "-defect=${DEFECT:-}"]
    deploy: {replicas: 3}
    x-torture:
      port: 4000
      boot: 10s
      alive: {send: '{"f":"ping"}', want: pong}
      survives: [clock, disk, corrupt]
      upgrade: {environment: {VERSION: "2"}}
      members:
        list: [/vault, members]
        remove: [/vault, leave, $$TORTURE_TARGET]
        add: [/vault, join, $$TORTURE_TARGET]
      admin:
        compact: [/vault, compact]
