# This cluster runs the kernel's NFS server, with its files on a shared disk. The servers need the settings in docs/recipes/nfs.md.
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
packages:
  files:
    nodes: [alpha, beta]
    exclusive: true
    forceHalt: true
    resources:
      # Make this node the owner of the volume group, and activate it.
      - ocf:
          agent: ocf:heartbeat:LVM-activate
          parameters: { vgname: files, vg_access_mode: system_id }
          timeout: 90s
      # Mount the file system, which replays its journal after a power loss.
      - ocf:
          agent: ocf:heartbeat:Filesystem
          parameters: { device: /dev/files/data, directory: /srv/files, fstype: ext4 }
          depths: { 10: 1m }
          timeout: 5m
      # The list of clients is on the shared disk, so that it moves with the package.
      # NFS 4 clients reclaim their locks only if the server's scope is the same on every node.
      - ocf:
          agent: ocf:heartbeat:nfsserver
          parameters: { nfs_shared_infodir: /srv/files/state, nfs_server_scope: files, nfs_no_notify: true }
      # The fixed fsid keeps file handles valid on every node. With `async`, a power loss would lose acknowledged writes.
      - ocf:
          agent: ocf:heartbeat:exportfs
          parameters: { directory: /srv/files/export, clientspec: 10.77.0.0/24, options: 'rw,sync', fsid: 1 }
          stopTimeout: 2m
      # The address follows the export, because a client that reaches a server without the export gets an error.
      - { address: 10.77.0.100, net: public }
      # Once the address answers, tell NFS 3 clients from that address to reclaim their locks.
      - ocf:
          agent: ocf:heartbeat:nfsnotify
          parameters: { source_host: 10.77.0.100 }
        deferred: true
