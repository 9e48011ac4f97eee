# The store of TestHuntsFindAMaskedDefect, from internal/testaid/stranger. A node crashes whenever it cannot connect to
# a peer, which most kinds of faults cause. Reads go wrong only while the nodes' clocks differ.
name: masked
services:
  store:
    image: ${STRANGER_IMAGE}
    command: ["-defect=unchecked-dial,empty-answer"]
    deploy: {replicas: 3}
    stop_grace_period: 1s
    x-torture:
      alive: {send: '{"do":"ping"}', want: pong}
      survives: [clock]
