# A virtual IP for the Kubernetes API, on three control plane nodes. See docs/recipes/kubernetes.md.
# Not tested: Kubernetes itself. The test uses an HTTPS server that imitates kube-apiserver.
cluster: kube
key: /etc/baton/cluster.key
nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
  gamma: { public: { primary: eth0, address: 10.77.0.3/24 } }
packages:
  api:
    nodes: [alpha, beta, gamma]
    # The check is not required, because kubeadm needs the address before the first API server is ready.
    checks:
      - { http: 'https://127.0.0.1:6443/readyz', every: 1s, fall: 2 }
    resources:
      - { address: 10.77.0.110, net: public }
