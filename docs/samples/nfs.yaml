# This cluster runs the kernel's NFS server, with its files on a shared disk. See docs/configuring/storage.md.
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
      # Activate the volume group. In lvm.conf, volume_list must name the host's own volume groups, but not this one.
      # For a ZFS pool, use the ZFS agent here instead.
      - ocf:
          agent: ocf:heartbeat:LVM-activate
          parameters: { vgname: files, vg_access_mode: tagging, tag: baton }
          timeout: 90s
      # Check the file system, which replays its journal, and mount it.
      - ocf:
          agent: ocf:heartbeat:Filesystem
          parameters: { device: /dev/files/data, directory: /srv/files, fstype: ext4, run_fsck: force }
          depths: { 10: 1m }
          timeout: 5m
      - { address: 10.77.0.100, net: public }
      # Keep the NFS server's client state on the shared disk, so that the state moves with the package.
      - ocf:
          agent: ocf:heartbeat:nfsserver
          parameters: { nfs_shared_infodir: /srv/files/state }
      # The same fsid on every node keeps the file handles of clients valid.
      - ocf:
          agent: ocf:heartbeat:exportfs
          parameters: { directory: /srv/files/export, clientspec: 10.77.0.0/24, options: 'rw,sync', fsid: 1 }
          stopTimeout: 2m
