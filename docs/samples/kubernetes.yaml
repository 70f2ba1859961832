# A virtual IP for the Kubernetes API, on three control plane nodes. See docs/recipes/kubernetes.md.
# Not tested: this file with Kubernetes itself. Its test imitates kube-apiserver, and that of the recipe uses "baton init".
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
      - { http: 'https://127.0.0.1:6443/readyz' }
    resources:
      - { address: 10.77.0.110, net: public }
