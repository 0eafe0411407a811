# Three members for development, without TLS or authentication. Only the image differs from a
# compose file for etcd. Clients connect to 127.0.0.1:2379, 127.0.0.1:22379 and 127.0.0.1:32379.
x-member: &member
  image: aspen/etcd:${ASPEN_VERSION:-0.6.0}
  restart: unless-stopped
  environment:
    ETCD_DATA_DIR: /var/lib/etcd
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    ETCD_INITIAL_CLUSTER: etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
    ETCD_INITIAL_CLUSTER_STATE: new
    ETCD_INITIAL_CLUSTER_TOKEN: example
    ETCD_AUTO_COMPACTION_RETENTION: 1h
  healthcheck:
    test: [CMD, etcdctl, endpoint, health]
    interval: 5s
    timeout: 10s
    retries: 6

services:
  etcd1:
    <<: *member
    command:
      - etcd
      - --name=etcd1
      - --advertise-client-urls=http://etcd1:2379
      - --initial-advertise-peer-urls=http://etcd1:2380
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["etcd1:/var/lib/etcd"]
  etcd2:
    <<: *member
    command:
      - etcd
      - --name=etcd2
      - --advertise-client-urls=http://etcd2:2379
      - --initial-advertise-peer-urls=http://etcd2:2380
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["etcd2:/var/lib/etcd"]
  etcd3:
    <<: *member
    command:
      - etcd
      - --name=etcd3
      - --advertise-client-urls=http://etcd3:2379
      - --initial-advertise-peer-urls=http://etcd3:2380
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["etcd3:/var/lib/etcd"]

volumes:
  etcd1:
  etcd2:
  etcd3:
