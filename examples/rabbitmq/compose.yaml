# Three nodes of RabbitMQ 3.10. README.md has the commands.
services:
  broker:
    command:
      - sh
      - -ec
      - |
        sed 's/= autoheal/= ${PARTITION_HANDLING:-autoheal}/' /etc/rabbitmq/rabbitmq.conf >$$RABBITMQ_CONFIG_FILE
        exec /usr/lib/rabbitmq/lib/rabbitmq_server-*/sbin/rabbitmq-server
    environment:
      HOME: /data
      RABBITMQ_CONFIG_FILE: /tmp/rabbitmq.conf
      RABBITMQ_MNESIA_BASE: /data/mnesia
      RABBITMQ_LOG_BASE: /tmp
      RABBITMQ_LOGS: "-"
      RABBITMQ_ENABLED_PLUGINS_FILE: /tmp/plugins
      # One scheduler that does not spin, since the nodes share a machine.
      RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: -setcookie example +S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none
        -ra segment_max_entries ${SEGMENT_ENTRIES:-4096} -rabbit queue_index_max_journal_entries ${JOURNAL_ENTRIES:-32768}
    user: app
    expose: [5672]
    volumes:
      - /data
      - ./rabbitmq.conf:/etc/rabbitmq/rabbitmq.conf:ro
      - ./definitions.json:/etc/rabbitmq/definitions.json:ro
    deploy: {replicas: 3}
    x-torture:
      # Autoheal closes the port for clients for a while, but not the one for peers.
      alive: {port: 25672}
      ready: {port: 5672}
      events:
        autoheal: Autoheal request sent to
      recipe: {suite: bookworm, packages: [rabbitmq-server]}
      settings: # a hunt draws these variables
        SEGMENT_ENTRIES: [4096, 64]
        JOURNAL_ENTRIES: [32768, 64]
