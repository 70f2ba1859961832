# Reference for the baton configuration file, with an example of every section. The file must be the same on every node.
#
# Each comment of the form "key: description" documents one key. The values shown are examples, not always defaults.
# Durations are written as 200ms, 1s, 5m or 2h. Unknown keys are errors. `baton check FILE` reports all errors with line
# and column, and `baton check --host` also compares the file with this host. The configuration reference in the manual
# and the man page baton-config(5) are generated from these comments.
#
# The shortest useful file describes one server with two interfaces, and needs no quorum or packages:
#
#   cluster: lone
#   key: /etc/baton/cluster.key
#   nets: { public: { targets: [10.77.0.254] } }
#   nodes: { alpha: { public: { primary: eth0, standby: [eth1] } } }

# cluster: The name of the cluster. baton ignores frames from clusters with another name on the same network.
cluster: shop

# key: The file that contains the cluster key, which authenticates all messages between nodes. Create it with
#   `baton keygen`. It has one line of 64 hex digits and mode 0600, and its content must be the same on every node.
key: /etc/baton/cluster.key

# timing: How quickly baton detects failures. Give the name of a profile, or a mapping of individual values. Values that
#   the mapping omits come from the default profile. A node's lease, which is its time-limited right to serve virtual
#   IPs, lasts (nodeTimeout / 1.001 - margin) * 0.999, so that it has expired before other nodes take over.
#   Default: `default`.
#
#   Profile        default   fast   calm
#   poll             200ms   20ms  500ms
#   pollMisses           3      3      4
#   carrierPoll       20ms   10ms   50ms
#   heartbeat        200ms   20ms  500ms
#   nodeTimeout         1s  200ms     5s
#   margin            50ms   40ms  250ms
#   renewLateMax      20ms   10ms   50ms
timing:
  # poll: The interval between poll frames, the Ethernet frames with which baton tests interfaces. It must be at least
  #   5ms. Default: `200ms`.
  poll: 200ms
  # pollMisses: The number of consecutive polls that an interface must miss before baton marks it as down. It must be at
  #   least 2. Default: `3`.
  pollMisses: 3
  # carrierPoll: How often baton checks each interface for carrier. It must not be longer than `poll`. Default: `20ms`.
  carrierPoll: 20ms
  # heartbeat: The interval between heartbeats. It must be at most a quarter of the lease. Default: `200ms`.
  heartbeat: 200ms
  # nodeTimeout: How long a node can be silent before the other nodes declare it offline. Default: `1s`.
  nodeTimeout: 1s
  # margin: The time allowed for the kernel to block a node's virtual IPs after the node's lease expires. It must be at
  #   least 15ms. Default: `50ms`.
  margin: 50ms
  # renewLateMax: The longest time that a lease renewal may take to reach the kernel. It must be at most a tenth of the
  #   lease. Default: `20ms`, or a tenth of the lease if that is shorter.
  renewLateMax: 20ms

# nets: The networks, by name. A network is a set of interfaces, across all nodes, that can reach each other at layer 2,
#   or through routers if it is `routed`. A network needs no settings, so `public: {}` is valid. A network cannot be
#   named `serial` or `capacity`.
nets:
  public:
    # heartbeat: Whether the network carries heartbeats between the nodes. A `private` network always carries them. A
    #   `public` network carries only enough to verify the path, and takes over when all private paths fail. Default: no
    #   heartbeats.
    heartbeat: public
    # routed: Whether the nodes reach each other through routers instead of sharing a layer 2 segment. On a routed
    #   network, baton sends no poll frames, announcements or probes, and a routing daemon or a provider leads clients
    #   to the active node. Standby interfaces, `mac` and `drain` are not available there. Default: `false`.
    routed: false
    # targets: Ping targets: addresses in the local subnet that should always answer, such as the router. A reply proves
    #   that an interface can both send and receive. On a routed network, they may be in any subnet.
    targets: [10.77.0.254, 'fd77::fe']
    # failureDetection: When baton marks an interface as down. With `inonly_or_inout`, an interface is down if it cannot
    #   receive or cannot send. With `inout`, it is down only if it can do neither. Default: `inonly_or_inout`.
    failureDetection: inonly_or_inout
    # mac: With `follow`, the MAC address of the primary interface moves with the IP addresses in an interface failover,
    #   after a test frame from that MAC address has been answered. Default: each interface keeps its MAC address.
    mac: follow
    # autoSwitchBack: Whether addresses move back to the primary interface when it has recovered. Default: `true`.
    autoSwitchBack: true
    # upDelay: How long a recovered interface must receive frames before baton considers it up. A switch port with
    #   spanning tree can take 30 seconds to start forwarding. Default: `5s`.
    upDelay: 5s
    # flapMax: If an interface fails more often than this within `flapWindow`, baton delays moving addresses back to it.
    #   The delay doubles with each further failure. Default: `3`.
    flapMax: 3
    # flapWindow: The period in which failures are counted for `flapMax`. Default: `10m`.
    flapWindow: 10m
    # announceEvery: How often baton repeats the gratuitous ARP or neighbor advertisement for each virtual IP. The
    #   announcements are spread evenly over this interval. Default: `30s`.
    announceEvery: 30s
    # announceRate: The maximum number of address announcements per second. Set this if your switches use ARP inspection
    #   with a rate limit. Default: no limit.
    announceRate: 10
    # probeBeforeClaim: Whether baton probes for a virtual IP before the cluster first takes it, and waits while another
    #   host answers. Set this to `false` if a router answers for the virtual IPs with proxy ARP. Default: `true`.
    probeBeforeClaim: true
    # bondPorts: What baton does with the ports of a bond. `watch` tests each port and reports a bad one. `steer` also
    #   changes the active port of an active-backup bond when no ping target answers through it, and moves packages
    #   off an LACP bond that has a dead member. `ignore` tests the bond only as a whole. Default: `watch`.
    bondPorts: watch
    # relay: Whether the nodes forward clients' packets to each other during a planned move. Set this to `false` if the
    #   network learns IP addresses from data packets. `drain` then has no effect. Default: `true`.
    relay: true
    # quality: The thresholds for loss and latency between the interfaces of this network.
    quality:
      # loss: The share of lost frames at which a path counts as lossy, from `0.5%` to `50%`. Default: `1%`.
      loss: 1%
      # latency: The round-trip time above which baton warns. Default: 50 ms more than the shortest that it has seen.
      latency: 20ms
      # reportOnly: Whether loss only raises alarms, and moves neither addresses nor packages. Default: `false`.
      reportOnly: false
  private1:
    heartbeat: private

# nodes: The servers of the cluster, by name. A node's name must match its host name, unless you start batond with
#   `baton daemon --node NAME`. The name `arbiter` is reserved.
nodes:
  alpha:
    # NETWORK: The node's interfaces and addresses on one network. Use the network's name as the key. A bond, team or
    #   VLAN counts as one interface, so list `bond0` or `bond0.7` and not its ports.
    # NETWORK.primary: The interface that has the addresses in normal operation.
    # NETWORK.standby: Interfaces that take over the addresses when the primary interface fails. One interface can be
    #   the standby for several networks on the same layer 2 segment. Free standbys are used first, and one standby
    #   serves several networks if necessary. Such networks must have the same `bondPorts`, `failureDetection`,
    #   `upDelay`, `flapMax` and `flapWindow`.
    # NETWORK.address: The node's own (stationary) addresses, which move only between the node's interfaces. Heartbeats
    #   are sent to these addresses. If they are listed, a node that boots with a failed primary interface can configure
    #   them on a standby. Default: baton learns the addresses from the interface.
    # NETWORK.targets: On a routed network, the ping targets of this node, such as its gateway. The node pings them in
    #   addition to the network's `targets`.
    public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] }
    private1: { primary: hb0, address: 10.78.0.1/24 }
    # serial: A serial line (null modem cable, RS-232 or USB adapter) to the other node of a two-node cluster. It is an
    #   additional heartbeat path, so that a network failure is not mistaken for a dead server.
    # serial.device: The serial device. No getty or kernel console may use it.
    # serial.baud: The speed of the line, which must be the same on both nodes. 38400 is enough for the default timing,
    #   and `baton check` reports a speed that is too low. Default: `115200`.
    serial: { device: /dev/ttyS0, baud: 115200 }
    # capacity: The maximum total `weight` of the packages that run on this node. Default: no limit.
    capacity: 100
  beta:
    public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, 'fd77::2/64'] }
    private1: { primary: hb0, address: 10.78.0.2/24 }
    serial: { device: /dev/ttyS0 }
    capacity: 100

# quorum: Decides which nodes may serve after a network partition. A two-node cluster with packages needs either an
#   arbiter or `quorum: none`. With `none`, both nodes may serve while they cannot reach each other (split brain). See
#   docs/configuring/quorum.md. Default: a majority of the nodes.
quorum:
  # arbiter: A tie-breaker outside the cluster that has one vote. Set one of `baton`, `etcd` and `disk`.
  arbiter:
    # baton: A third host that runs only baton's tie-breaker. `baton join NODE --tie-breaker` on that host sets it up
    #   and adds this key. See docs/configuring/tie-breaker.md.
    # baton.address: The host name or IP address at which the nodes reach the tie-breaker, optionally followed by a TCP
    #   port, as in `192.0.2.9:7788` or `'[2001:db8::9]:7788'`. The port must be 1024 or higher, and is 7788 if omitted.
    # disk: One or two shared disks or files to use as the arbiter, such as `/dev/disk/by-id/shared`. Initialize them
    #   with `baton arbiter init`. If you list two, both must be reachable. See docs/configuring/disk-arbiter.md.
    # etcd: An etcd server or etcd cluster to use as the arbiter. See docs/configuring/etcd-arbiter.md.
    etcd:
      # endpoints: The client URLs of the etcd members.
      endpoints: ['https://10.79.0.9:2379']
      # ca: A PEM file with the certificate authority that signed etcd's server certificate.
      ca: /etc/baton/etcd-ca.pem
      # cert: A PEM file with the client certificate that baton presents to etcd.
      cert: /etc/baton/etcd.pem
      # key: A PEM file with the private key of the client certificate.
      key: /etc/baton/etcd.key
  # onArbiterLoss: Whether the last remaining node depends on the arbiter. With `surrender`, that node stops serving if
  #   it loses the arbiter, but if that node fails too, the other node can return and serve with the arbiter's vote.
  #   With `keep`, the remaining node becomes the only voter about two seconds after the other node fails, and then
  #   keeps serving without the arbiter. If the only voter then fails, the other node must wait for it, even if the
  #   arbiter is reachable. After a boot, the only voter needs the arbiter or the other node once. Default: `surrender`.
  onArbiterLoss: surrender
  # startWait: A node that has quorum only with the arbiter's vote waits for the other nodes until its host has been up
  #   for this long, including the boot. Increase this if your servers boot slowly. Default: `10s`.
  startWait: 10s

# onTargetLoss: With `quorum: none`, what a node does that has lost both its peer and its ping targets. With
#   `surrender`, it stops serving, because it may be the one that is cut off. With `keep`, it serves while it has a
#   link, so a node that is cut off keeps answering on its side, as with keepalived. `baton init` and `baton import`
#   write `keep`. With a quorum or fence agents, the key does not affect this decision. In any cluster, `keep` also
#   lets a package run without a network that is down on all of its nodes. See docs/configuring/quorum.md.
#   Default: `surrender`.
onTargetLoss: surrender

# fence: How a node without a lease is prevented from answering for virtual IPs. `gate` blocks the addresses with
#   nftables rules. `lifetime` gives the addresses a lifetime so that the kernel removes them, and needs a `margin` of
#   at least 1.1s. With `none`, the kernel does not enforce the lease, so a hung batond can cause split brain. See
#   docs/configuring/gate.md. Default: `gate`.
fence: gate

# fenceAgents: Agents that fence (power off or isolate) an offline node before its exclusive packages start on another
#   node. If several agents cover a node, baton tries them in order until one succeeds. Each entry needs either `agent`
#   or `command`. See docs/configuring/fencing.md.
fenceAgents:
  # agent: The name of an agent from the fence-agents package.
  - agent: fence_ipmilan
    # parameters: The agent's parameters, as listed by a command such as `fence_ipmilan -o metadata`. In a value,
    #   `{node}` is replaced with the name of the node to fence.
    parameters: { ip: 'bmc-{node}.example.net', username: baton, password_script: /etc/baton/ipmi-password }
    # nodes: The nodes that this agent can fence. Default: the nodes in `plugs`, or all nodes.
    nodes: [alpha]
    # action: With `off`, the node stays fenced until it is unfenced. With `reboot`, the node comes back automatically.
    #   Default: `off`.
    action: reboot
    # cuts: What the agent disconnects the node from. This key is required if any package is exclusive. Cutting only the
    #   network `ports` does not allow an exclusive package to fail over.
    cuts: power
    # timeout: If the agent has not finished after this time, baton kills it and treats the attempt as failed.
    #   Default: `20s`, or longer if the agent's own parameters need more time.
    timeout: 20s
  - agent: fence_apc_snmp
    parameters: { ip: 10.79.0.20, snmp_priv_passwd_script: /etc/baton/pdu-password }
    # plugs: The plug (outlet or port) of each node, for a device that controls several nodes.
    plugs: { alpha: 3, beta: 4 }
    cuts: power
  # command: Your own fence command. baton appends two arguments: the action (`off`, `on` or `reboot`) and the node
  #   name. The command must exit with 0 only after the action is complete.
  - command: [/usr/local/sbin/close-switch-port, --now]
    nodes: beta
    cuts: ports
    # unfence: When baton runs the `on` action for a node that was fenced with `off`. With `heard`, baton does so as
    #   soon as the node is online again and has released all its resources. With `manual`, you run
    #   `baton node unfence NODE`. Default: `heard`.
    unfence: heard

# watchdog: The watchdog that reboots a node for packages with `onLeaseLoss: reboot`.
# watchdog.device: The watchdog device. Default: `/dev/watchdog`.
# watchdog.timeout: The watchdog's timeout, in whole seconds. Below 10s, restarting batond may reboot the node.
#   Default: `30s`.
watchdog: { device: /dev/watchdog, timeout: 30s }

# packages: The packages, by name. A package is a resource group: virtual IPs (also called floating addresses) and
#   programs that run on one node at a time and fail over together.
packages:
  web:
    # nodes: The nodes that may run the package, in order of preference.
    nodes: [alpha, beta]
    # failover: Where the package goes when its active node fails. `configured-node` chooses the first eligible node in
    #   `nodes`. `min-package-node` chooses the eligible node that runs the fewest packages. With `manual`, only an
    #   operator moves the package. With `never`, the package runs only on its first node. Default: `configured-node`.
    failover: configured-node
    # failback: Whether the package returns automatically to its preferred node after that node has recovered. A
    #   package with a leader check never does, and one that copies files must not. Default: `manual`.
    failback: automatic
    # failbackDelay: How long the preferred node must have been fit, without interruption, before an automatic
    #   failback. It never delays a failover. Default: five times `nodeTimeout`.
    failbackDelay: 30s
    # nodePriorities: The base priority of every node in `nodes`, from 1 to 255, to which the weights of checks are
    #   added. baton prefers the node with the highest sum. See docs/configuring/failover.md. Default: baton prefers
    #   the nodes in the order of `nodes`.
    nodePriorities: { alpha: 101, beta: 100 }
    # enabled: Whether baton starts the package automatically. Default: `true`.
    enabled: true
    # movesMax: After this many automatic moves within `movesWindow`, baton suspends automatic failback. The package
    #   still fails over. See docs/configuring/failover.md. Default: `3`.
    movesMax: 3
    # movesWindow: The period in which moves are counted for `movesMax`. A node on which one of the package's programs
    #   failed is also banned for this long. Default: `10m`.
    movesWindow: 10m
    # stopAfterMoves: After this many failovers, each within `movesWindow` of the previous one, baton stops failing
    #   over, even if the package is down. Default: no limit.
    stopAfterMoves: 20
    # priority: When packages compete for a node, baton places the package with the higher priority first. Default: `0`.
    priority: 10
    # weight: How much of a node's `capacity` the package uses. Default: `0`.
    weight: 20
    # dependsOn: Packages that must be running on the same node as this package. baton prefers to place a package on a
    #   node where the packages that depend on it can also run.
    dependsOn: [store]
    # excludes: Packages that must not run on the same node as this package. If a package keeps another one down through
    #   `dependsOn` or `excludes`, baton moves it to a different node when possible, unless its `failover` setting keeps
    #   it in place. An operator's move also keeps a dependency in place, but not a package that `excludes` another. See
    #   docs/configuring/failover.md.
    excludes: [batch]
    # drill: Schedules failover drills, which move the package to a standby node and back. See docs/operating/drills.md.
    #   Default: no drills.
    # drill.every: The interval between drills. This key also accepts days, as in `30d`.
    # drill.within: The longest downtime that each of the two moves may cause. Default: 1s plus the timeouts of the
    #   package's programs.
    # drill.notice: The time between announcing the drill and the first move. Default: `1m`.
    # drill.stay: How long the package stays on the standby node. Default: `5s`.
    # drill.days: The days of the week on which a drill may start. Default: every day.
    # drill.hours: The hours during which a drill may start, such as `9-17`. Default: any time.
    # drill.zone: The time zone for `days` and `hours`. Default: `UTC`.
    drill: { every: 30d, within: 10s, notice: 1m, stay: 5s, days: [tue, wed], hours: 9-11, zone: UTC }
    # checks: Health checks, which run on every node that may run the package. baton moves the package to a node where
    #   all of them pass. Each check needs exactly one of `tcp`, `http`, `dns`, `command`, `process`, `file`, `noFile`
    #   and `interface`. See docs/configuring/health-checks.md.
    checks:
      # tcp: Passes if this port accepts a TCP connection. A port without an address refers to 127.0.0.1.
      # http: Passes if this URL answers with a status from 200 to 399. The URL cannot contain a user name or password.
      # process: Passes if a process with this name is running.
      # file: Passes if this path exists.
      # noFile: Passes if this path does not exist.
      # interface: Passes if this network interface is up and has carrier. It does not have to be listed under `nodes`.
      # host: The Host header and TLS server name of an `http` check. Default: the host in the URL.
      # nodes: The nodes on which the check runs. The other nodes ignore it. Default: all nodes of the package.
      # every: The interval between runs of the check. Default: `2s`, or `250ms` for an `interface` check.
      # timeout: A run of the check fails if it takes longer than this. Default: `1s`.
      # fall: The number of consecutive failures after which the check counts as failed. If neither `every` nor `fall`
      #   is set, a local `tcp`, `http`, `dns` or `process` check also fails when its service has been gone for 600 ms.
      #   Default: `3`, or `1` for an `interface` check.
      # rise: The number of consecutive successes after which a failed check counts as passing again. Default: `2`,
      #   or `1` for an `interface` check.
      - { http: 'http://127.0.0.1/health', host: www.example.com, every: 2s, timeout: 1s, fall: 3, rise: 2 }
      - { interface: eth4, nodes: [alpha] }
      # dns: Passes if the DNS server answers a UDP query for this name with the response code NOERROR.
      # server: The server that a `dns` check asks, as a port, an IP address or both. Default: `127.0.0.1:53`.
      - { dns: example.lan, server: 127.0.0.1:53 }
      # command: Passes if this command exits with 0. A line that begins with a program's name, such as
      #   `pg_isready -q`, runs in `/bin/sh`.
      # required: Whether the package must stay off every node that does not pass this check, even if no other node is
      #   available. Default: `false`.
      # leader: Marks a required check that passes only on a leader elected by other software, such as a database
      #   primary. Standby nodes are expected to fail this check, and the moves that it causes are never delayed.
      #   Default: `false`.
      # user: The user that a `command` check runs as. Default: root.
      - { command: [/usr/local/bin/check-web, --quick], required: true, leader: false, user: www-data }
      # weight: Makes the check change the node's priority in `nodePriorities` instead of its eligibility. A positive
      #   weight is added while the check passes, and a negative weight while it fails. It cannot be 0.
      # preference: Marks a weighted check whose failure is not a fault, and causes no warning. Default: `false`.
      - { process: varnishd, weight: -20, preference: true }
    # hooks: Commands that run on a node when the package changes its state there. They run one at a time, and never
    #   delay or fail a move. See docs/configuring/hooks.md.
    hooks:
      # on: The state that runs the hook, or a list of states: `active`, `standby`, `fault` or `stop`.
      - 'on': [active, standby, fault, stop]
        # command: The command to run, without a shell. It gets the new state in the environment variable `BATON_STATE`.
        command: [/usr/local/bin/web-role, --quiet]
        # user: The user that the command runs as. Default: root.
        user: www-data
        # timeout: The time after which the command's process group is killed, from `1s` to `1h`. Default: `60s`.
        timeout: 60s
        # nodes: The nodes on which the hook runs. Default: all nodes of the package.
        nodes: [alpha, beta]
        # keepalivedArguments: `INSTANCE` or `GROUP`, and a name. baton appends them to the command, followed by
        #   `MASTER`, `BACKUP`, `FAULT` or `STOP` and the node's priority, as keepalived does for a `notify` script.
        #   Default: nothing is appended.
        keepalivedArguments: [INSTANCE, VI_1]
    # exclusive: Whether the package's programs would cause damage if they ran on two nodes at once. An exclusive
    #   package fails over only after the old node is known to have stopped it. A package with programs must set this
    #   key, unless it has storage. See docs/configuring/storage.md. Default: `true` if the package has an OCF storage
    #   agent or a `mountPoint`.
    exclusive: false
    # answers: When the virtual IPs start answering. With `whole`, they answer once all programs are running. With
    #   `in-order`, each one answers as soon as it has been added. Default: `whole`.
    answers: whole
    # onFailure: What happens to the other programs when one program has failed and has no restarts left. `halt` stops
    #   them in reverse order. `kill` kills them, which shortens the downtime. Default: `halt`.
    onFailure: halt
    # resources: The virtual IPs and programs of the package. baton starts them in this order and stops them in reverse
    #   order. Each resource needs exactly one of `address`, `exec`, `ocf`, `systemd`, `script`, `service`, `hostname`,
    #   `route` and `rule`. Commands need absolute paths and do not run in a shell. See docs/configuring/services.md.
    resources:
      # address: A virtual IP. Without a prefix length, it is a /32 or /128. If the nodes have no address in its subnet,
      #   give the prefix length, so that the active node also gets a route to that subnet. See
      #   docs/configuring/networks.md.
      # net: The network of the virtual IP. Default: the only network
      #   whose subnet contains the address, or else the only one that is not dedicated to heartbeats.
      # mac: A locally administered MAC address that moves with the virtual IP. Virtual IPs in the same package and
      #   network can share one. Default: the MAC address of the interface.
      # source: Whether the kernel may choose this IPv6 virtual IP as the source address of outgoing connections.
      #   Default: `false`.
      # name: For a virtual IP, a DNS name that `baton check --host` compares with the address. For a program, the name
      #   shown in the status and the event log. Default: a program is named after its unit or command.
      - { address: 10.77.0.100, net: public, mac: '02:00:5e:00:01:64', source: false, name: www.example.com }
      - { address: 'fd77::100', net: public }
      # label: The label of an IPv4 virtual IP, with at most 15 characters. If it begins with the name of an interface,
      #   as in `eth0:1`, that part follows the interface that holds the address. It cannot be combined with `mac`.
      #   Default: no label.
      - { address: 10.77.0.110, net: public, label: 'eth0:1' }
      # exec: A program that is controlled by separate start, stop and monitor commands.
      # exec.start: The command that starts the program.
      # exec.stop: The command that stops the program.
      # exec.monitor: A command that exits with 0 while the program is working. Default: the program is not monitored.
      # KIND.every: How often baton monitors the program. Setting it turns crash detection off. Default: `10s`.
      # KIND.timeout: The time limit for each of the program's commands. Default: `60s`.
      # KIND.startTimeout: The time limit for starting the program. Default: the value of `timeout`.
      # KIND.stopTimeout: The time limit for stopping the program. If a systemd unit has neither this key nor
      #   `timeout`, a planned stop waits for the unit's own timeout, up to an hour. Default: the value of `timeout`.
      # KIND.monitorTimeout: The time limit for the monitor command. Default: the value of `timeout`.
      # KIND.restarts: How many times baton restarts a failed program on the same node within `restartWindow`. After
      #   that, the package fails over. Default: `0`.
      # KIND.restartWindow: The period in which restarts are counted. Default: `10m`.
      - exec:
          start: [/usr/local/sbin/web, start]
          stop: [/usr/local/sbin/web, stop]
          monitor: [/usr/local/sbin/web, status]
          every: 2s
          timeout: 30s
          startTimeout: 2m
          stopTimeout: 1m
          monitorTimeout: 10s
          restarts: 2
          restartWindow: 10m
        # user: The user that the commands of an `exec`, `script`, `service` or `ocf` resource run as. Default: root.
        user: www-data
      # systemd: A systemd unit. The short form is `systemd: nginx.service`. See docs/configuring/systemd-units.md.
      # systemd.unit: The name of the unit.
      - systemd: { unit: nginx.service, every: 10s, timeout: 60s, restarts: 0 }
      # script: A script that baton calls with the argument `start` or `halt`. Exit code 0 means success, 1 disables the
      #   package on all nodes, and 2 means that it failed on this node only. The short form is `script: PATH`.
      # script.path: The path of the script.
      - script: { path: /etc/baton/web.sh, timeout: 60s }
      # service: A program that stays in the foreground and is supervised by baton. The short form is
      #   `service: COMMAND`.
      # service.command: The program and its arguments.
      - service: { command: [/usr/local/sbin/indexer, --foreground], timeout: 60s, restarts: 3, restartWindow: 10m }
        name: search
        # deferred: Whether the program starts last, after the package's virtual IPs have started answering.
        #   Default: `false`.
        deferred: true
  store:
    nodes: [alpha, beta]
    exclusive: true
    # onLeaseLoss: What a node does with an exclusive package after losing its lease. `halt` stops the programs in
    #   reverse order. `kill` kills them first. `reboot` lets the watchdog reboot the node unless the package stops
    #   successfully. Default: `halt`.
    onLeaseLoss: reboot
    # forceHalt: If a file system cannot be unmounted, whether baton kills the processes that use it and retries once.
    #   Default: `false`.
    forceHalt: true
    resources:
      # warm: Whether the program runs on all of the package's nodes, so that it is ready before a failover. Warm
      #   programs must come first in the list. Default: `false`.
      # reportsWithin: The program must run `baton agent report` at least this often, or baton treats it as failed.
      #   Default: no reports are needed.
      - { service: /usr/local/sbin/store-cache, warm: true, reportsWithin: 30s }
      # ocf: An OCF resource agent, as used by Pacemaker. See docs/configuring/ocf-agents.md.
      - ocf:
          # agent: The agent, written as `ocf:PROVIDER:TYPE`.
          agent: ocf:heartbeat:Filesystem
          # parameters: The agent's parameters.
          parameters: { device: /dev/vg0/store, directory: /srv/store, fstype: xfs }
          # depths: Deeper monitor levels (`OCF_CHECK_LEVEL`), each with the interval at which it runs.
          depths: { 10: 1m }
          every: 20s
          timeout: 60s
          restarts: 0
      # mountPoint: The directory on which the program mounts a file system. `forceHalt` and `baton check --host` use
      #   it. Default: the `directory` parameter of an OCF Filesystem agent.
      - { systemd: srv-logs.mount, mountPoint: /srv/logs }
      # hostname: A host name that the active node takes while it runs the package.
      - hostname: store
      # route: A route that exists on the active node, written as the arguments of `ip route add`.
      - route: 10.88.0.0/16 via 10.77.0.254 table 100
      # rule: A routing rule that exists on the active node, written as the arguments of `ip rule add`.
      - rule: to 10.88.0.0/16 table 100
  batch:
    nodes: [beta, alpha]
    # givesWay: Whether baton may stop this package, if it cannot move, to make room for a package with a higher
    #   `priority`. Default: `false`.
    givesWay: true
    # copy: Directories that baton copies from the active node to the package's other nodes, using rsync over SSH. See
    #   docs/configuring/replication.md.
    copy:
      # path: The directory to copy.
      - path: /srv/www
        # include: Copy only these paths, which are relative to `path`. Default: the whole directory.
        include: [htdocs, 'sites/*/uploads']
        # exclude: Files that match these rsync patterns are never copied.
        exclude: ['*.log', cache/]
        # delete: Whether to delete files on the other nodes that do not exist on the active node. Default: `false`.
        delete: false
        # does: With `copy`, each scheduled run copies the files. With `compare`, it only reports differences.
        #   Default: `copy`.
        does: copy
        # every: The interval between runs. Default: `5m`, unless `at` is set.
        every: 5m
        # at: Times of day at which to run, in local time.
        at: ['02:30']
        # when: A command that must exit with 0 before anything is copied.
        when: [/usr/bin/test, '!', -e, /srv/www/deploying]
        # ssh: The SSH command and options with which baton logs in to the other nodes as root. Default: `/usr/bin/ssh`.
        ssh: [/usr/bin/ssh, -i, /etc/baton/copy.key]
        # net: Connect to the other nodes at their addresses on this network. Default: connect to their node names.
        net: public
        # bandwidth: The maximum transfer rate. Default: no limit.
        bandwidth: 20M
        # timeout: The time limit for copying to each node, at most 168h. Default: `1h`.
        timeout: 1h
    resources:
      - { address: 10.77.0.101/24, net: public }
  proxy:
    nodes: [alpha, beta]
    # drain: How long established connections may stay on the old node after a planned move, from `1s` to `1h`. New
    #   connections go to the new node at once. Connections that remain after this time are reset. An exclusive package
    #   cannot be drained. Default: connections are not drained.
    drain: 30s
    # onDrain: A command that runs as root on the old node when a drain begins, for example to make a server close its
    #   idle connections. It gets the environment variables `BATON_PACKAGE`, `BATON_NODE`, `BATON_TO` (the new node) and
    #   `BATON_DRAIN_MS`, and may run for as long as `drain`. If it fails, baton logs that and the drain continues.
    onDrain: [/usr/local/sbin/close-idle-connections]
    # resetConnections: Whether baton resets the TCP connections that a failover or move has broken, so that their
    #   clients reconnect at once instead of waiting for a timeout. Default: `true`.
    resetConnections: true
    # ports: The ports that clients use on the virtual IPs, such as `443` or `53/udp`. baton raises a critical alarm
    #   if one of them fails. Write `514/udp/no-reply` for a UDP port that need not reply, so that only its listener
    #   counts. Default: the ports of its checks, once they have answered a client.
    ports: [80, 443]
    # reachability: The probes that test the package from the clients' side, or `false` to turn them off. See
    #   docs/configuring/reachability.md. Default: on.
    reachability:
      # ping: Whether the active node pings the network's targets from each virtual IP. Default: `true`.
      ping: true
      # failover: Whether an unreachable package moves to another node. Default: `true`, unless the package, or one
      #   that moves with it, has programs or storage, or the address still answers clients on another port.
      failover: true
      # checks: The checks that the standby nodes run against the address that clients use. Default: the first local
      #   `http` check and the first local `dns` check, with the virtual IP as their host.
      checks:
        # http: A URL that must answer with a status from 200 to 399.
        - http: http://203.0.113.10/health
          # host: The Host header of the request. Default: the host in the URL.
          host: www.example.com
          # every: The interval between attempts. Default: `2s`.
          every: 2s
          # timeout: The time limit of one attempt. Default: `1s`.
          timeout: 1s
          # fall: The number of consecutive failed attempts after which the check fails. Default: `3`.
          fall: 3
        # tcp: An address and port that must accept a connection.
        - tcp: 203.0.113.10:443
        # dns: A name for which a UDP query must be answered with the response code NOERROR.
        - dns: example.lan
          # server: The IP address that is asked, with an optional port. A `dns` check needs this key.
          server: 203.0.113.10
        # command: A command that must exit with 0.
        - command: [/usr/local/bin/query-public-address]
          # user: The user that runs the command. Default: root.
          user: nobody
    # probePort: A TCP port, from 1024 to 65535, that answers the health probes of a cloud load balancer. The port is
    #   open only on the active node, and only while that node has a lease. See
    #   docs/configuring/load-balancer-probes.md. Default: no probe port.
    probePort: 62000
    # providerAddresses: The addresses and routes that a cloud or hosting provider directs to a server through its API.
    #   The active node claims each one, waits for the provider to confirm it, and keeps verifying it. A package with
    #   this key may omit `resources`. Default: none.
    providerAddresses:
      # address: The address as the provider knows it, or the destination prefix of a route. baton does not add it to an
      #   interface unless it is also listed under `resources`.
      - address: 10.200.0.0/24
        # provider: Selects commands that baton ships: `hetzner-floating-ip`, `aws-elastic-ip`, `aws-private-ip` or
        #   `aws-route`.
        provider: aws-route
        # ids: The ID of each of the package's nodes at the provider. For Hetzner it is the numeric server ID, and for
        #   AWS the ID of the instance or of its network interface.
        ids: { alpha: eni-0a1b2c3d, beta: eni-0e4f5a6b }
        # routeTable: The route table that holds the route. It is required for `aws-route`, and applies to nothing else.
        routeTable: rtb-0a1b2c3d
        # environmentFile: A file of `NAME=value` lines, readable only by root, that gives a shipped command its
        #   credentials. Default: the provider's CLI uses root's own settings.
        environmentFile: /etc/baton/aws.env
        # verifyEvery: How often the active node asks the provider who has the address, from `2s` to `1h`. For two
        #   minutes after a takeover, it asks at least every 5 s. Default: `60s`.
        verifyEvery: 60s
        # timeout: How long a command may run, and how long an accepted claim may stay unconfirmed before it is
        #   repeated, from `1s` to `1h`. Default: `30s`.
        timeout: 30s
      - address: 203.0.113.10
        # claim: Your own command that asks the provider to direct the address to this node. It runs as root, and
        #   replaces `provider` together with `holder`.
        claim: /usr/local/sbin/claim-address
        # holder: Your own command that prints `holder=` and the ID of the server that has the address.
        holder: /usr/local/sbin/address-holder
        ids: { alpha: server-1, beta: server-2 }
    resources:
      - { address: 10.77.0.102/24, net: public }

# port: The UDP port for heartbeats. If `console` is set, the nodes' web consoles also query each other on the TCP port
#   with the same number. Default: `7789`.
port: 7789

# log: Settings for batond's log.
# log.level: The lowest level of messages to log. Default: `info`.
# log.format: With `json`, each message is a JSON object. With `text`, each message is one readable line.
#   Default: `json`.
# log.file: The log file, which is rotated daily and when it reaches 10 MB. Default: standard output, which systemd
#   sends to its journal.
# log.keep: The number of rotated log files to keep. Default: `7`.
log: { level: info, format: json, file: /var/log/baton/baton.log, keep: 7 }

# group: A Unix group whose members may run baton commands against the daemon. Default: only root may.
group: baton

# readGroup: A Unix group whose members may view the cluster, but not change it. Default: none.
readGroup: baton-read

# agentGroup: A Unix group whose members may only run `baton agent report`. Default: none.
agentGroup: baton-agent

# record: Whether batond records all its inputs in the state directory, so that `baton scenario replay FILE` can replay
#   them. Default: `false`.
record: false

# commandsFrom: Where a node accepts new commands from. With `local-file`, it refuses a configuration that adds or
#   changes a command or another privileged setting, unless its own file has the same change. See
#   docs/operating/security.md. Default: `any-node`.
commandsFrom: any-node

# console: Enables the web console and the Prometheus metrics. `baton console` prints the URL with its access token. See
#   docs/operating/web-console.md. Default: `off`.
# console.listen: The address and port to listen on. Default: `127.0.0.1:7780`.
# console.control: Whether the web console can make changes, such as moving a package. Default: `false`.
# console.cert: A PEM file with the server certificate. With `cert` and `key`, the web console uses HTTPS.
#   Default: plain HTTP.
# console.key: A PEM file with the private key of the server certificate.
console: { listen: '127.0.0.1:7780', control: false }

# notify: The receivers of notifications about failures, moves, drills and file replication. Each entry needs exactly
#   one of `webhook`, `mail`, `syslog`, `snmp` and `exec`. See docs/operating/notifications.md.
notify:
  # webhook: Sends each notification as an HTTP request. The short form is `webhook: URL`.
  # webhook.url: The URL to send notifications to.
  # webhook.proxy: The HTTP proxy to send requests through, as `http://USER:PASSWORD@HOST:PORT` with an optional login.
  #   Default: no proxy.
  # webhook.secret: A secret with which baton signs each request. Default: requests are not signed.
  # webhook.headers: Additional HTTP headers for each request.
  # webhook.format: The service for which requests are written. Default: `baton`.
  # webhook.routingKey: The integration key, which the format `pagerduty` requires.
  # webhook.template: A request body of your own, in which placeholders such as `{{text}}` stand for the fields of the
  #   message. It cannot be combined with `format`.
  # webhook.contentType: The media type of `template`, which determines how values are escaped. Default:
  #   `application/json`.
  - webhook: { url: 'http://127.0.0.1:9000/alert', secret: change-me, headers: { X-Team: ops } }
    # severity: The lowest severity that this receiver gets. Default: `info`.
    severity: info
    # events: Send only these events or topics to this receiver. Default: all events.
    events: [nodes, packages, no-quorum]
    # except: Do not send these events or topics to this receiver.
    except: [node-started]
    # limit: A rate limit. Notifications over the limit are held back and sent together as one digest. Critical
    #   notifications are counted separately. Default: `{ messages: 20, per: 5m }`.
    # limit.messages: The number of notifications allowed in each period.
    # limit.per: The length of the period.
    limit: { messages: 20, per: 5m }
    # digest: Collect notifications that are not critical for this long, and send them as one message. Default: each
    #   notification is sent separately.
    digest: 1h
    # group: With `true`, the receiver gets one notification and one recovery for each incident. With `false`, it gets
    #   every event separately. Default: `true` for email and chat webhooks whose `events` name no individual event, and
    #   otherwise `false`.
    group: false
  # mail: Sends notifications by email.
  # mail.to: The recipients.
  # mail.from: The sender address.
  # mail.server: The mail server, as an `smtp://` or `smtps://` URL.
  # mail.user: The user name for the mail server. Set it together with `password`. Default: no authentication.
  # mail.password: The password for the mail server.
  - mail: { to: [admin@example.com], from: baton@example.com, server: 'smtp://127.0.0.1:25' }
  # syslog: Sends notifications to a syslog server. The short form is `syslog: SERVER`.
  # syslog.server: The syslog server, as `udp://HOST:514`, `tcp://HOST:514` or the path of a local socket.
  # syslog.facility: The syslog facility. Default: `daemon`.
  - syslog: { server: /dev/log, facility: daemon }
  # snmp: Sends notifications as SNMPv2c traps or informs.
  # snmp.host: The host name or address of the SNMP manager.
  # snmp.port: The UDP port of the SNMP manager. Default: `162`.
  # snmp.community: The community string. Default: `public`.
  # snmp.inform: Whether to send informs, which the manager acknowledges, instead of traps. Default: `false`.
  - snmp: { host: 10.79.0.30, port: 162, community: public, inform: false }
  # exec: A command that baton runs for each notification.
  # user: The user that the `exec` command runs as. Default: root.
  - { exec: [/usr/local/sbin/page-somebody], user: nobody }

# switches: The interfaces that are connected to each network switch, written as `NODE.INTERFACE`. `baton audit`,
#   `baton what-if` and the location of faults use this information. Default: baton infers the switches from which
#   interfaces can reach each other.
switches:
  left: [alpha.eth0, beta.eth0]
  right: [alpha.eth1, beta.eth1]
