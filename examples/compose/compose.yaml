# Three secured servers, and any number of clients. "consul-fast init" creates ./cluster; see ../README.md.
name: consul-fast

x-agent: &agent
  image: consul-fast
  pull_policy: never
  restart: unless-stopped
  environment:
    CONSUL_FAST_ACL_JOIN_TOKEN_FILE: /run/secrets/join-token
    CONSUL_FAST_RETRY_JOIN: server-1 server-2 server-3

x-server: &server
  <<: *agent
  command: [agent, -server, -bootstrap-expect=3]
  secrets: [{ source: server-token, target: join-token }]

services:
  server-1:
    <<: *server
    hostname: server-1
    volumes: ["server-1:/consul/data"]
    ports: ["127.0.0.1:8501:8501"]
  server-2:
    <<: *server
    hostname: server-2
    volumes: ["server-2:/consul/data"]
  server-3:
    <<: *server
    hostname: server-3
    volumes: ["server-3:/consul/data"]
  client:
    <<: *agent
    command: [agent]
    secrets: [{ source: client-token, target: join-token }]

secrets:
  server-token: { file: cluster/server.token }
  client-token: { file: cluster/client.token }

volumes:
  server-1:
  server-2:
  server-3:
