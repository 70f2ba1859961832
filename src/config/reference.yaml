# The cluster file of baton, with every key. One file, identical on every node.
#
# A key that stands here with its default says "default"; leave it out and nothing changes. Durations are texts such as
# 200ms, 1s, 5m, 2h. Unknown keys are errors. `baton check FILE` tells everything that is wrong, with line and column;
# `baton check --host` compares the file with the NICs of this host.
#
# The shortest useful file is one node with two cards (no quorum, no packages):
#
#   cluster: lone
#   key: /etc/baton/cluster.key
#   nets: { public: { targets: [10.77.0.254] } }
#   nodes: { alpha: { public: { primary: eth0, standby: [eth1] } } }

# Name of the cluster: letters, digits, dashes. Frames of another cluster on the same net are dropped.
cluster: shop

# Key file, made by `baton keygen`: one line of 64 hex digits, mode 0600. The same on every node.
key: /etc/baton/cluster.key

# How fast failures are found. A profile (default, fast, calm), or a mapping; what it leaves out is as in `default`.
#
#                default   fast   calm
#   poll           200ms   20ms  500ms   interval of poll frames
#   pollMisses         3      3      4   full polls that must be missed before a NIC is condemned; at least 2
#   carrierPoll     20ms   10ms   50ms   interval of looks at the carrier; at most poll
#   heartbeat      200ms   20ms  500ms   interval of heartbeats; at most a quarter of the lease
#   nodeTimeout       1s  200ms     5s   silence after which a node is lost
#   margin          50ms   40ms  250ms   how late the gate may close; at least 15ms
#   renewLateMax    20ms   10ms   50ms   how late a renewal may reach the kernel; at most a tenth of the lease
#
# The lease is the longest that is surely over by nodeTimeout: (nodeTimeout / 1.001 - margin) * 0.999.
timing:
  poll: 200ms
  pollMisses: 3
  carrierPoll: 20ms
  heartbeat: 200ms
  nodeTimeout: 1s
  margin: 50ms
  renewLateMax: 20ms

# The bridged nets: NICs that reach each other at layer 2, over all nodes. A net may be empty: `public: {}`.
nets:
  public:
    # public: heartbeats as a standing check, and in full when every private path is silent. private: always in full.
    # Default: none.
    heartbeat: public
    # On-link addresses that should always answer, such as the router. They prove a NIC in both directions. Default: [].
    targets: [10.77.0.254, 'fd77::fe']
    # inonly_or_inout (default): a NIC that no longer receives, or no longer sends, is down. inout: only one that does
    # neither.
    failureDetection: inonly_or_inout
    # follow: the MAC of the primary moves with the addresses in a local switch, once a frame under it was answered.
    # Default: it stays with the card.
    mac: follow
    # Addresses return to the primary NIC when it is up again. Default: true.
    autoSwitchBack: true
    # How long frames must be received on a repaired NIC before it is up (spanning tree takes 30 s). Default: 5s.
    upDelay: 5s
    # More failures than flapMax within flapWindow: no switch back for a doubling delay. Defaults: 3, 10m.
    flapMax: 3
    flapWindow: 10m
    # Announcements of floating addresses are repeated this often, spread evenly. Default: 30s.
    announceEvery: 30s
    # At most so many announcements a second, where switches inspect ARP. Default: no limit.
    announceRate: 10
  private1:
    heartbeat: private

# The servers. A node is called like its host, or named with `baton daemon --node`.
nodes:
  alpha:
    # For each net: the NIC that carries its addresses, those that wait, and the stationary addresses. Without addresses
    # they are learnt from the NIC; with them a node that booted with a dead primary raises them on the standby.
    # A NIC may stand by for several nets, which then are one bridged net with several primaries: standbys are used in
    # turn, and one carries for several if it must. Such nets must agree in failureDetection, upDelay, flapMax and
    # flapWindow.
    # A bond, a team or a VLAN (bond0, bond0.7) counts as one NIC: name it, not its ports.
    public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] }
    private1: { primary: hb0, address: 10.78.0.1/24 }
    # Serial line (null modem cable, RS-232 or USB adapter) to the other of two nodes: one more way for the heartbeats,
    # so that a broken net is not taken for a dead server. No getty and no console on it. Default: none; baud 115200,
    # the same at both. With the default timing 38400 is enough; `check` says so where it is not.
    serial: { device: /dev/ttyS0, baud: 115200 }
    # Weight of packages that it takes. Default: any.
    capacity: 100
  beta:
    public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, 'fd77::2/64'] }
    private1: { primary: hb0, address: 10.78.0.2/24 }
    serial: { device: /dev/ttyS0 }
    capacity: 100

# Who may serve after a split. Default: the majority of nodes. `quorum: none`: two nodes without an arbiter (both may
# serve while they cannot hear each other). Or a mapping:
quorum:
  # An outside voter: etcd, or one or two shared disks or files, made by `baton arbiter init`, of which both are needed:
  # { disk: /dev/disk/by-id/shared } or { disk: [/dev/disk/by-id/one, /dev/disk/by-id/two] }. See docs/disk-arbiter.md.
  arbiter:
    etcd:
      endpoints: ['https://10.79.0.9:2379']
      ca: /etc/baton/etcd-ca.pem
      cert: /etc/baton/etcd.pem
      key: /etc/baton/etcd.key
  # When only one node is left. surrender (default): it needs the arbiter for every lease, and is dark without; the node
  # that was lost may go on with the arbiter, if this one is lost too. keep: about two seconds after the loss it is the
  # only voter, and serves on without the arbiter; if then it is lost too, the other waits for it, arbiter or not.
  onArbiterLoss: surrender
  # A node that has quorum only through the arbiter waits for its peers until its host has been up for so long, the boot
  # included: take more where servers boot slowly. Default: 10s.
  startWait: 10s

# What keeps a node without lease from answering: gate (default, nftables), lifetime (address lifetimes), none.
fence: gate

# What shuts a lost node before its packages start elsewhere (docs/fencing.md). Default: none. Of several for one node
# each is tried in this order until one succeeds.
fenceAgents:
  # Any agent of the fence-agents package, by name, with its parameters (`fence_ipmilan -o metadata`); {node} in one of
  # them stands for the node's name.
  - agent: fence_ipmilan
    parameters: { ip: 'bmc-{node}.example.net', username: baton, password_script: /etc/baton/ipmi-password }
    # Which nodes it can shut. Default: those of `plugs`, else all.
    nodes: [alpha]
    # off (default): the node stays shut. reboot: it comes back by itself.
    action: reboot
    # What it takes from the node: power, storage, ports. Required where a package is exclusive; ports do not free one.
    cuts: power
    # An agent that has not ended by then is killed, and counts as failed. Default: 20s, or longer where its own
    # parameters need more.
    timeout: 20s
  # One device for many nodes: which of its plugs is whose.
  - agent: fence_apc_snmp
    parameters: { ip: 10.79.0.20, snmp_priv_passwd_script: /etc/baton/pdu-password }
    plugs: { alpha: 3, beta: 4 }
    cuts: power
  # Or a command: it gets the action (off, on, reboot) and the node's name as last arguments, and exits with 0 once
  # that is done.
  - command: [/usr/local/sbin/close-switch-port, --now]
    nodes: beta
    cuts: ports
    # What `off` has shut is opened again, by `on`: heard (default), once the node is heard and has let go of all;
    # manual, by `baton node unfence NODE`.
    unfence: heard

# For packages with onLeaseLoss: reboot. Default: none; of its keys: /dev/watchdog, 30s.
watchdog: { device: /dev/watchdog, timeout: 30s }

# What runs on one node at a time.
packages:
  web:
    # The first is the primary node, the others are adoptive.
    nodes: [alpha, beta]
    # Where it goes: configured-node (default, in the order above), min-package-node, manual, never.
    failover: configured-node
    # Does it go home after repair? manual (default), automatic.
    failback: manual
    # Started by itself? Default: true.
    enabled: true
    # More moves than movesMax within movesWindow: it stays, with an alarm. Defaults: 3, 10m.
    movesMax: 3
    movesWindow: 10m
    # Who goes first, and how much of a node's capacity it takes. Defaults: 0, 0.
    priority: 10
    weight: 20
    # Only where that package runs; never where that package runs. Defaults: [].
    # A package goes where what depends on it can run, too, if there is such a node. What is down for the sake of
    # another, or of where its dependency runs, comes up as soon as those can run elsewhere: they go there, unless
    # `failover` or an operator's move keeps them.
    dependsOn: [store]
    excludes: [batch]
    # Moved to a standby and back for practice (docs/drills.md). Default: never. `within`: the longest outage of each
    # move; default 1s and the time-outs of its programs. `notice`: from the announcement to the first move, default 1m.
    # `stay`: on the standby, default 5s. `days`, `hours`: when a drill may begin, default always; `zone`: default UTC.
    drill: { every: 30d, within: 10s, notice: 1m, stay: 5s, days: [tue, wed], hours: 9-11, zone: UTC }
    # Looked at on every node that may run it: it goes where all pass (docs/checks.md). Default: none.
    # One of: tcp (a port, or address:port), http (a URL), command (a path, or a list), process (a name), file,
    # noFile (a path that is there, is not there). Defaults: every 2s, timeout 1s, fall 3, rise 2.
    checks:
      - { http: 'http://127.0.0.1/health', every: 2s, timeout: 1s, fall: 3, rise: 2 }
      - command: [/usr/local/bin/check-web, --quick]
    # Folders that go from the holder to the package's other nodes, by rsync over ssh (docs/copies.md). Default: none.
    copy:
      - path: /srv/www
        # Only these paths below it; never what fits these patterns of rsync. Defaults: all of it, [].
        include: [htdocs, 'sites/*/uploads']
        exclude: ['*.log', cache/]
        # Delete there what the holder does not have. Default: false.
        delete: false
        # When it is due: copy (default); compare, and only tell of drift.
        does: copy
        # So often, and at these local times. Default: every 5m, unless there is an `at`.
        every: 5m
        at: ['02:30']
        # Nothing is copied unless this command ends with 0. Default: none.
        when: [/usr/bin/test, '!', -e, /srv/www/deploying]
        # How other nodes are reached, as root. Defaults: /usr/bin/ssh; by their names, not their address on a net.
        ssh: [/usr/bin/ssh, -i, /etc/baton/copy.key]
        net: public
        # Bytes a second, and the time for each node. Defaults: no limit, 1h.
        bandwidth: 20M
        timeout: 1h
    # A package with programs must say whether they do harm on two nodes at once (docs/programs.md).
    exclusive: false
    # When addresses answer: whole (default), once all programs run; in-order, each as soon as it is there.
    answers: whole
    # When a program has failed for good: halt (default) the others in order; kill them, for a shorter outage.
    onFailure: halt
    # Started in this order, halted in the reverse.
    resources:
      # A floating address: /32 or /128 unless a prefix is given. In a subnet where the nodes have no address it needs
      # one: its holder gets the route to that subnet with it (docs/addresses.md). `mac`: an own MAC that travels with
      # it, locally administered; addresses of one package and net may share one. `source`: an IPv6 address may be
      # chosen for new connections (default false). `name`: compared with DNS by `check --host`.
      - { address: 10.77.0.100, net: public, mac: '02:00:5e:00:01:64', source: false, name: www.example.com }
      - { address: 'fd77::100', net: public }
      # A program: absolute paths, no shell. It is restarted `restarts` times within `restartWindow`, then the package
      # moves. Defaults: no monitor, every 10s, timeout 60s, restarts 0, restartWindow 10m.
      - exec:
          start: [/usr/local/sbin/web, start]
          stop: [/usr/local/sbin/web, stop]
          monitor: [/usr/local/sbin/web, status]
          every: 2s
          timeout: 30s
          restarts: 2
          restartWindow: 10m
      # A systemd unit; short: `- systemd: nginx.service`.
      - systemd: { unit: nginx.service, every: 10s, timeout: 60s, restarts: 0 }
      # Called with `start` or `halt`; exit code 0 done, 1 failed, 2 failed here. Short: `- script: PATH`.
      - script: { path: /etc/baton/web.sh, timeout: 60s }
      # A program that stays in the foreground; short: `- service: COMMAND`. Every kind of program may have a `name` for
      # status and journal, and may be `deferred` (default false): it starts last, when the package answers.
      - service: { command: [/usr/local/sbin/indexer, --foreground], timeout: 60s, restarts: 3, restartWindow: 10m }
        name: search
        deferred: true
  store:
    nodes: [alpha, beta]
    # Never on two nodes (docs/storage.md). Default: true with an agent for storage, or a mountPoint.
    exclusive: true
    # When the lease is over: halt (default) in order; kill first; reboot, by the watchdog, unless the halt succeeds.
    onLeaseLoss: reboot
    # Kill the users of a file system that does not unmount, and try once more. Default: false.
    forceHalt: true
    resources:
      # `warm`: it runs on every node of the package, ready for it. Such programs come first. Default: false.
      # `reportsWithin`: it says `baton agent report` so often, or has failed. Default: it need not.
      - { service: /usr/local/sbin/store-cache, warm: true, reportsWithin: 30s }
      # Any OCF resource agent. `depths`: how often its monitor runs at which deeper check level. Default: none.
      - ocf:
          agent: ocf:heartbeat:Filesystem
          parameters: { device: /dev/vg0/store, directory: /srv/store, fstype: xfs }
          depths: { 10: 1m }
          every: 20s
          timeout: 60s
          restarts: 0
      # `mountPoint`: where a program mounts, for forceHalt and check. Default: the directory of a Filesystem.
      - { systemd: srv-logs.mount, mountPoint: /srv/logs }
      # The holder's name, and routes and rules in the words of ip(8).
      - hostname: store
      - route: 10.88.0.0/16 via 10.77.0.254 table 100
      - rule: to 10.88.0.0/16 table 100
  batch:
    nodes: [beta, alpha]
    # It is halted for a package of higher priority that needs its place, if it cannot move. Default: false.
    givesWay: true
    resources:
      - { address: 10.77.0.101/24, net: public }

# UDP port of heartbeats. With `console` the pages of the nodes ask each other on the same port by TCP. Default: 7789.
port: 7789

# Level: trace, debug, info (default), warn, error. Without `file` the log goes to standard output; with it, it is
# rotated daily and at 10 MB, and `keep` files are kept (default 7).
log: { level: info, file: /var/log/baton/baton.log, keep: 7 }

# Members of this group may use the commands. Default: root only.
group: baton

# Write every input to the state directory: `baton scenario replay FILE` plays it again. Default: false.
record: false

# The live page and the metrics (docs/console.md); `baton console` prints the address with its token. Default: off.
# The page changes nothing unless `control: true`. With `cert` and `key`, the paths of two PEM files, it speaks HTTPS;
# default: none, plain HTTP.
console: { listen: '127.0.0.1:7780', control: false }

# Who is told of failures, moves, drills and copies (docs/notifications.md). Default: [].
notify:
  # A URL alone will do. `secret` signs each request. Default: no secret, no headers.
  - webhook: { url: 'http://127.0.0.1:9000/alert', secret: change-me, headers: { X-Team: ops } }
    # Any receiver may have the following keys. The least that is told: info, warning or critical. Default: info.
    severity: info
    # Only these events or topics (default: all), and not those (default: []).
    events: [nodes, packages, no-quorum]
    except: [node-started]
    # What is more waits, and goes as one digest. Critical messages are counted apart. This is the default.
    limit: { messages: 20, per: 5m }
    # Gather what is not critical for so long. Default: none, each is told at once.
    digest: 1h
  # smtp:// or smtps://. Default: no `user` and `password`.
  - mail: { to: [admin@example.com], from: baton@example.com, server: 'smtp://127.0.0.1:25' }
  # udp://HOST:514, tcp://HOST:514 or a local socket; that alone will do. Default facility: daemon.
  - syslog: { server: /dev/log, facility: daemon }
  # SNMPv2c. An inform is acknowledged, a trap is not. All but the host are the defaults.
  - snmp: { host: 10.79.0.30, port: 162, community: public, inform: false }
  - exec: [/usr/local/sbin/page-somebody]

# Which NICs hang on which switch: hints for `baton audit` and `baton links --matrix`. Default: none, they are learnt.
switches:
  left: [alpha.eth0, beta.eth0]
  right: [alpha.eth1, beta.eth1]
