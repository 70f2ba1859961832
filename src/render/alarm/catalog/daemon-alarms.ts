/** The catalog entries of the alarms about batond and its auxiliary processes. */

import { describeProcessHiding } from '../../wording/process-hiding.js';
import { advised, type AlarmEntries } from '../entry.js';

export const DAEMON_ALARMS = {
  'port-taken': {
    title: 'Heartbeat port in use',
    news: ['The heartbeat port of {node} is in use', 'The heartbeat port of {node} is available again'],
    meaning: 'Another program uses the UDP port that batond needs for heartbeats.',
    effect:
      'This node cannot exchange heartbeats on the affected addresses. Packages are down if that leaves the cluster without a quorum.',
    action: 'Find the program with `ss -ulpn` and stop it, or set a different `port` on all nodes.',
    page: 'docs/operating/troubleshooting.md',
    rootCause: { quorum: 5 },
    explains: ['node', 'quorum'],
    text: ({ port, error, fix }) =>
      error === undefined
        ? `UDP port ${port} is in use by another program`
        : { text: `${error}; ${fix}`, statement: error },
  },
  'heartbeats-refused': {
    title: 'Outgoing heartbeats refused',
    news: ['The firewall of {node} refuses outgoing heartbeats', 'The firewall of {node} no longer refuses heartbeats'],
    meaning: "This node's firewall has refused every heartbeat to an address for 3 s.",
    effect: 'Without another heartbeat path, the nodes cannot form a cluster.',
    action: "Allow the outgoing UDP port in this node's firewall.",
    page: 'docs/configuring/host-network.md',
    text: ({ port, paths }) =>
      advised(
        `the local firewall refuses outgoing heartbeats to UDP port ${port} of ${paths.map(({ node, address }) => `${node} (${address})`).join(', ')}`,
        `With ufw, run "ufw allow out ${port}/udp". With nftables, add "udp dport ${port} accept" to the output chain`,
      ),
  },
  'processes-hidden': {
    title: 'Processes hidden from batond',
    news: ['batond on {node} cannot see other processes', 'hidepid no longer affects the checks on {node}'],
    meaning: 'The mount option `hidepid` of `/proc` makes the `process` checks of this node fail.',
    effect: 'A running service counts as failed, and a real failure goes unnoticed.',
    action: 'Exempt batond from `hidepid` as the alarm describes, or use another kind of check.',
    page: 'docs/operating/security.md',
    rootCause: { check: 1 },
    text: (facts) => {
      const { text, fix } = describeProcessHiding(facts);
      return advised(text, `To correct this, ${fix}`);
    },
  },
  'probe-port': {
    title: 'Probe port unavailable',
    news: ['{node} cannot open a probe port', 'The probe port on {node} no longer fails'],
    meaning: 'batond cannot open the `probePort` of a package that runs on this node. It retries once a second.',
    effect: 'The load balancer may regard this node as unhealthy, and then sends it no clients.',
    action: 'Find the program with `ss -tapn` and stop it, or set a different `probePort`.',
    page: 'docs/configuring/load-balancer-probes.md',
    text: ({ error }) => error,
  },
  keeper: {
    title: 'Keeper process unavailable',
    news: ['The keeper on {node} is unavailable', 'The keeper on {node} is available again'],
    meaning: 'batond cannot start or reach the keeper, which is the process that supervises the programs of packages.',
    effect: 'Packages with programs cannot start on this node, so they start on another node if there is one.',
    action:
      'Look for the cause with `journalctl -u batond`, and check that the node has free memory and can start processes.',
    page: 'docs/configuring/services.md',
    rootCause: { program: 2, other: 2 },
    explains: ['program'],
    text: ({ error }) => `batond cannot start or stop programs, because the keeper process is not available: ${error}`,
  },
  'state-directory': {
    title: 'Event log not writable',
    news: ['{node} cannot write its event log', '{node} can write its event log again'],
    meaning: 'batond cannot write the event log to its state directory, and keeps new events in memory.',
    effect: 'Clients are not affected, but those events are lost if batond restarts.',
    action: 'Free some space in the state directory (by default `/var/lib/baton`), or repair its file system.',
    page: 'docs/operating/troubleshooting.md',
    text: ({ path, error }) =>
      `batond cannot write the event log to ${path}, and is keeping new events in memory: ${error}`,
  },
  log: {
    title: 'Log file not writable',
    news: ['{node} cannot write its log file', '{node} can write its log file again'],
    meaning: 'batond cannot write the log file that `log.file` names.',
    effect: 'Clients are not affected.',
    action: 'Check that the directory exists, is writable by batond and has free space.',
    page: 'docs/operating/monitoring.md',
    text: ({ path, error }) => `batond cannot write the log file ${path}, and is keeping new lines in memory: ${error}`,
  },
  recording: {
    title: 'Recording not writable',
    news: ['{node} cannot write its recording', '{node} can write its recording again'],
    meaning:
      'batond cannot write its diagnostic recording, which `baton support` collects and `baton scenario replay` reads.',
    effect: 'Clients are not affected.',
    action: 'Free some space in the state directory (by default `/var/lib/baton`), or repair its file system.',
    page: 'docs/operating/troubleshooting.md',
    text: ({ error }) => `batond cannot write its diagnostic recording, and will keep retrying: ${error}`,
  },
  group: {
    title: 'Control socket group not set',
    news: ['A control socket group is not set on {node}', 'The control socket groups are set on {node}'],
    meaning:
      'batond cannot give the group that is named by `group`, `readGroup` or `agentGroup` access to its control socket, so its members cannot run baton commands.',
    effect: 'Clients are not affected, unless a program needs the socket to send its reports.',
    action: 'Create the group with `groupadd`, or correct its name in the configuration file.',
    page: 'docs/operating/security.md',
    text: ({ errors }) => errors.join('. '),
  },
  companion: {
    title: 'Companion process failed',
    news: ['The companion process on {node} failed', 'The companion process on {node} is running again'],
    isOneProblem: true,
    meaning:
      'The companion process has exited. It runs the web console, metrics, notifications, scheduled drills and file replication. batond restarts it after 2 s, and the alarm ends when it has run for 10 s.',
    effect: 'Clients and failover are not affected, but notifications from this node may be delayed.',
    action: 'Look for the cause with `journalctl -u batond`.',
    page: 'docs/operating/troubleshooting.md',
    text: ({ services, error }) =>
      `the companion process (${services.join(', ')}) ${error}; batond's log may have the reason`,
  },
  console: {
    title: 'Web console unavailable',
    news: ['The console or metrics on {node} cannot run', 'The console and metrics on {node} no longer fail'],
    meaning:
      'The web console or the metrics endpoint cannot run, usually because its port is in use or its TLS certificate is unusable.',
    effect: 'Clients and failover are not affected.',
    action: 'Free the port or fix the certificate, as the alarm describes.',
    page: 'docs/operating/web-console.md',
    text: ({ error }) => error,
  },
  notify: {
    title: 'Notifications not delivered',
    news: ['{node} cannot deliver notifications', '{node} can deliver notifications again'],
    per: [],
    isOneProblem: true,
    meaning:
      'A receiver of notifications has failed three times in a row or has rejected a message, or the queue of messages cannot be stored.',
    effect: 'Clients are not affected, but you may not be notified of other problems.',
    action: 'Fix the cause that the alarm names, then run `baton notify test`.',
    page: 'docs/operating/notifications.md',
    text: ({ error }) => error,
  },
  drill: {
    title: 'Scheduled drills not running',
    news: ['Scheduled drills on {node} are not running', 'Scheduled drills on {node} are running again'],
    isSingleOnly: true,
    meaning: 'The scheduler of failover drills has run into an error.',
    effect: 'Clients are not affected, but failover is not being tested.',
    action: 'Fix the cause that the alarm names. `baton events` shows the results of earlier drills.',
    page: 'docs/operating/drills.md',
    text: ({ error }) => error,
  },
  copy: {
    title: 'File replication failed',
    news: ['File replication failed on {node}', 'File replication on {node} no longer fails'],
    isSingleOnly: true,
    meaning: 'A replication job failed, was refused, or found that the files differ between nodes.',
    effect: 'Clients are not affected now, but a standby node may serve outdated files after a failover.',
    action: 'Run `baton copy status` for details. When you have fixed the cause, repeat the job with `baton copy run`.',
    page: 'docs/configuring/replication.md',
    text: ({ error }) => error,
  },
} satisfies AlarmEntries;
