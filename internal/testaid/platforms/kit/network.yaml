# A node and a job that fail if they reach OUTSIDE or the host. The node has two networks and a static address.
services:
  store:
    image: vault:1
    command: [sh, -c, "! timeout 3 wget -O- ${OUTSIDE:?} && ! timeout 3 wget -O- http://172.28.0.1:8080 && exec /vault"]
    depends_on: {job: {condition: service_completed_successfully}}
    networks: {front: {ipv4_address: 172.28.0.11}, back: {}}
    x-torture: {port: 4000, deny-egress: 0.0.0.0/0}
  job:
    image: vault:1
    command: [sh, -c, "! timeout 3 wget -O- ${OUTSIDE:?} && ! timeout 3 wget -O- http://172.28.0.1:8080"]
    networks: [front]
    x-torture: {deny-egress: 0.0.0.0/0}
networks:
  front: {ipam: {config: [subnet: 172.28.0.0/24]}}
  back: {}
