# Two nodes replicate a file system with DRBD, and a tie-breaker has the third vote. See docs/recipes/drbd.md.
# Not tested: DRBD 9, systemd and fence_ipmilan. The test uses DRBD 8.4 and a simulated power switch.
cluster: files
key: /etc/baton/cluster.key
nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
quorum: { arbiter: { baton: { address: 10.77.0.254 } } }
fenceAgents:
  - agent: fence_ipmilan
    parameters: { ip: 'bmc-{node}.example.net', username: baton, password_script: /etc/baton/ipmi-password }
    action: reboot
    cuts: power
packages:
  data:
    nodes: [alpha, beta]
    exclusive: true
    checks:
      # This check is not required, so it can neither stop the primary nor keep the package from starting.
      - { command: [/usr/local/sbin/baton-drbd, check, data], every: 5s, timeout: 20s, fall: 2, rise: 1 }
    resources:
      - name: drbd
        exec:
          start: [/usr/local/sbin/baton-drbd, start, data]
          stop: [/usr/local/sbin/baton-drbd, stop, data]
          monitor: [/usr/local/sbin/baton-drbd, monitor, data]
      - name: mount
        mountPoint: /srv/data
        exec:
          start: [/bin/sh, -c, 'mount -t ext4 /dev/drbd0 /srv/data || exit 2']
          stop: [/bin/sh, -c, '! mountpoint -q /srv/data || umount /srv/data']
          monitor: [/bin/mountpoint, -q, /srv/data]
      - { address: 10.77.0.100, net: public }
      # Add the service that uses /srv/data here.
