/** Defines the services that a `LoadBalancerPair` can run behind its virtual IPs. Each comes from a Debian package. */

/** The web servers pass requests for /download to this port of the gateway. */
export const BACKEND = { host: '10.77.0.254', port: 8080 } as const;

export interface PairService {
  /** Maps the Debian packages that the service needs to a program in each. */
  programs: Record<string, string>;
  /** The keys of the package in baton's configuration, apart from its nodes, drain time and addresses. */
  packageKeys: string[];
  /** The files under /etc. */
  files: Record<string, string>;
  units: string[];
}

/** The command `onDrain` and the option `idle-close-on-response` are those of docs/operating/planned-moves.md. */
const HAPROXY: PairService = {
  programs: { haproxy: '/usr/sbin/haproxy' },
  packageKeys: [
    'checks: [{ tcp: 80 }]',
    'onDrain: [/bin/systemctl, kill, --kill-who=main, --signal=USR2, haproxy.service]',
  ],
  files: {
    'haproxy/haproxy.cfg': `global
  user haproxy
  group haproxy
defaults
  mode http
  option idle-close-on-response
  timeout connect 5s
  timeout client 50s
  timeout server 50s
frontend web
  bind :80
  bind :::80 v6only
  http-request return status 200 content-type text/plain string ok unless { path /download }
  default_backend files
backend files
  server files ${BACKEND.host}:${BACKEND.port}
`,
  },
  units: ['haproxy.service'],
};

/** Creates the container's network and publishes its port 80, as a container engine does. */
const CONTAINER_NETWORK = `ip netns add web
ip link add name web up type veth peer name eth0 netns web
ip address add 10.79.0.1/24 dev web
ip address add fd79::1/64 dev web nodad
ip -netns web -batch - <<END
link set eth0 up
address add 10.79.0.2/24 dev eth0
address add fd79::2/64 dev eth0 nodad
route add default via 10.79.0.1
route add default via fd79::1
END
sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
nft -f - <<END
table inet container {
  chain prerouting {
    type nat hook prerouting priority -100
    fib daddr type local tcp dport 80 dnat ip to 10.79.0.2
    fib daddr type local tcp dport 80 dnat ip6 to fd79::2
  }
  chain postrouting { type nat hook postrouting priority 100; iifname web masquerade; }
}
END
`;

/**
 * A reload would make nginx close idle connections while a client may be sending a request. There is therefore no
 * `onDrain`, and `keepalive_requests` ends the busy connections.
 */
const NGINX: PairService = {
  programs: { 'nginx-light': '/usr/sbin/nginx' },
  packageKeys: ["checks: [{ tcp: '10.79.0.2:80' }]"],
  files: {
    'container-network.sh': CONTAINER_NETWORK,
    'systemd/system/container-network.service': `[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -e /etc/container-network.sh
`,
    'systemd/system/nginx.service.d/container.conf': `[Unit]
Requires=container-network.service
After=container-network.service
[Service]
NetworkNamespacePath=/run/netns/web
`,
    'nginx/nginx.conf': `user www-data;
pid /run/nginx.pid;
events {}
http {
  access_log off;
  keepalive_requests 100;
  server {
    listen 80;
    listen [::]:80;
    location / { return 200 ok; }
    location /download { proxy_pass http://${BACKEND.host}:${BACKEND.port}; }
  }
}
`,
  },
  units: ['nginx.service'],
};

export const PAIR_SERVICES = { haproxy: HAPROXY, nginx: NGINX };

export type PairServiceName = keyof typeof PAIR_SERVICES;
