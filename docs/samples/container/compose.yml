# Runs batond on one server, and is the same on every server. The manual's page "Containers" explains the steps.
# The automated test uses Docker Compose with Podman as the engine.
services:
  baton:
    image: localhost/baton
    # batond manages the host's own interfaces. The container also gets the host's name, which is the node's name.
    network_mode: host
    # Without SYS_NICE, a busy host can delay batond until its lease expires.
    cap_add: [NET_ADMIN, NET_RAW, SYS_NICE]
    configs:
      - { source: cluster, target: /etc/baton/cluster.yaml }
    secrets:
      - { source: key, target: /etc/baton/cluster.key }
    volumes:
      # This volume holds the node's votes and the active configuration, so it must outlive the container.
      - state:/var/lib/baton
    restart: unless-stopped
    # batond hands its packages over before it stops. Allow more time than their longest drain.
    stop_grace_period: 60s

configs:
  cluster: { file: ./cluster.yaml }
secrets:
  key: { file: ./cluster.key }
volumes:
  state:
