# Three ZooKeepers 3.8. README.md has the commands.
services:
  zookeeper:
    command:
      - sh
      - -ec
      - |
        [ -s /data/myid ] || { echo $${TORTURE_NODE#n} >/data/myid; sync /data/myid /data; }
        exec java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
          -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar \
          org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zoo.cfg
    user: app
    expose: [2181]
    volumes: [/data, ./zoo.cfg:/etc/zoo.cfg:ro]
    deploy: {replicas: 3}
    x-torture:
      recipe: {suite: bookworm, packages: [zookeeper]}
      alive: {send: ruok, want: imok}
      ready: {send: srvr, want: "Mode: "}
      leader: {send: srvr, want: "Mode: leader"}
