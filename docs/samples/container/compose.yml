# Runs batond on one server. The manual's page "Containers" explains the steps.
# The automated test uses Podman and podman-compose.
services:
  baton:
    image: localhost/baton
    build:
      context: .
      dockerfile: Containerfile
    # batond manages the host's own interfaces. The container also gets the host's name, which is the node's name.
    network_mode: host
    # Without SYS_NICE, a busy host can delay batond until its lease expires.
    cap_add: [NET_ADMIN, NET_RAW, SYS_NICE]
    volumes:
      - /etc/baton:/etc/baton
      # This directory holds the node's votes, so it must outlive the container.
      - /var/lib/baton:/var/lib/baton
    restart: unless-stopped
    # batond hands its packages over before it stops. Allow more time than their longest drain.
    stop_grace_period: 60s
