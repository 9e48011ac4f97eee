# An addition to network.yaml: a job that fails unless it reaches OUTSIDE, and finds the node by its name.
services:
  allowed:
    image: vault:1
    command: [sh, -c, "timeout 30 wget -O- ${OUTSIDE:?} && busybox nslookup -type=a store."]
    depends_on: {store: {condition: service_started}}
    networks: [back]
    x-torture: {treat: job, allow-egress: "198.51.100.1:80"}
