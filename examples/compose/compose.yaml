# Three secured servers. "consul-fast init" creates ./cluster; see ../README.md.
name: consul-fast

x-server: &server
  image: consul-fast
  pull_policy: never
  command: [agent, -config-dir=/etc/consul.d]
  restart: unless-stopped

services:
  server-1:
    <<: *server
    volumes: ["./cluster/hosts/server-1:/etc/consul.d:ro", "server-1:/var/lib/consul-fast"]
    networks:
      cluster: { ipv4_address: 172.28.0.11 }
  server-2:
    <<: *server
    volumes: ["./cluster/hosts/server-2:/etc/consul.d:ro", "server-2:/var/lib/consul-fast"]
    networks:
      cluster: { ipv4_address: 172.28.0.12 }
  server-3:
    <<: *server
    volumes: ["./cluster/hosts/server-3:/etc/consul.d:ro", "server-3:/var/lib/consul-fast"]
    networks:
      cluster: { ipv4_address: 172.28.0.13 }

networks:
  cluster:
    ipam:
      config: [{ subnet: 172.28.0.0/24 }]

volumes:
  server-1:
  server-2:
  server-3:
