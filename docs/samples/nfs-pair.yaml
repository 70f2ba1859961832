# Two NFS 3 servers back each other up, each with its own disk and address. Locks do not survive a move. See docs/recipes/nfs.md.
# Not tested: fence_ipmilan, the standby interfaces and the default timing, which the test in virtual machines replaces.
cluster: shop
key: /etc/baton/cluster.key
nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
nodes:
  alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 } }
  gamma: { public: { primary: eth0, standby: [eth1], address: 10.77.0.3/24 } }
fenceAgents:
  - agent: fence_ipmilan
    parameters: { ip: 'bmc-{node}.example.net', username: baton, password_script: /etc/baton/ipmi-password }
    action: reboot
    cuts: power
# The NFS server runs on alpha and beta all the time, and only the exports move. Each export needs its own fsid.
packages:
  home:
    nodes: [alpha, beta]
    exclusive: true
    forceHalt: true
    checks: [{ tcp: 2049 }]
    resources:
      - ocf:
          agent: ocf:heartbeat:LVM-activate
          parameters: { vgname: home, vg_access_mode: system_id }
          timeout: 90s
      - ocf:
          agent: ocf:heartbeat:Filesystem
          parameters: { device: /dev/home/data, directory: /srv/home, fstype: ext4 }
          timeout: 5m
      - ocf:
          agent: ocf:heartbeat:exportfs
          parameters: { directory: /srv/home/export, clientspec: 10.77.0.0/24, options: 'rw,sync', fsid: 1 }
          stopTimeout: 2m
      - { address: 10.77.0.100, net: public }
  media:
    nodes: [beta, alpha]
    exclusive: true
    forceHalt: true
    checks: [{ tcp: 2049 }]
    resources:
      - ocf:
          agent: ocf:heartbeat:LVM-activate
          parameters: { vgname: media, vg_access_mode: system_id }
          timeout: 90s
      - ocf:
          agent: ocf:heartbeat:Filesystem
          parameters: { device: /dev/media/data, directory: /srv/media, fstype: ext4 }
          timeout: 5m
      - ocf:
          agent: ocf:heartbeat:exportfs
          parameters: { directory: /srv/media/export, clientspec: 10.77.0.0/24, options: 'rw,sync', fsid: 2 }
          stopTimeout: 2m
      - { address: 10.77.0.101, net: public }
