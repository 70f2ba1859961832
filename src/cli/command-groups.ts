/** Groups the commands by task. */

export interface CommandGroup {
  title: string;
  /** Maps a command, or the first word of several commands, to its line in `baton --help`. */
  entries: Readonly<Record<string, string>>;
}

/** The commands that `baton --help` shows. They are the ones that the guide and a link monitor need. */
export const FIRST_COMMANDS: readonly CommandGroup[] = [
  {
    title: 'Get started',
    entries: {
      demo: 'Watch a demo cluster recover from failures',
      init: 'On the first server: create a cluster or a link monitor',
      join: 'On each further server: add it to the cluster',
    },
  },
  {
    title: 'See what is happening',
    entries: {
      status: 'Show what is served, by which node, and any problems',
      links: 'Show packet loss and latency, for example to find a bad cable',
      why: 'Explain the state of a package, node, interface or network',
      report: 'Show the uptime and the outages of each package',
      doctor: 'Diagnose this host, before the first start or after a fault',
    },
  },
  {
    title: 'Make changes',
    entries: {
      'package move': 'Move a package (virtual IPs and programs) to another node',
      'node halt': 'Take a node out of service, for example to patch it',
      'node run': 'Return a node to service',
      apply: 'Apply an edited configuration file to all nodes',
      rollback: 'Return to an earlier configuration',
    },
  },
];

/** All commands, for `baton --help --all`, baton(1) and the command reference. */
export const COMMAND_GROUPS: readonly CommandGroup[] = [
  {
    title: 'Set up',
    entries: {
      init: 'Create a cluster or a link monitor, and start batond',
      discover: "Generate a configuration file from this host's interfaces",
      keygen: 'Create or rotate the cluster key',
      join: 'Add this host to a cluster, as a node or as its tie-breaker',
      'arbiter ...': 'Set up, run or clear the arbiter (tie-breaker)',
      daemon: 'Run batond in the foreground',
    },
  },
  {
    title: 'Migrate from keepalived',
    entries: {
      import: 'Convert a keepalived configuration into packages',
      cutover: 'Take over the virtual IPs from keepalived, or hand them back',
    },
  },
  {
    title: 'Inspect',
    entries: {
      status: 'Show what is served, by which node, and any problems',
      links: 'Show packet loss and latency, for example to find a bad cable',
      why: 'Explain the state of a package, node, interface or network',
      events: "Show this node's event log",
      report: 'Show the uptime and the outages of each package',
      console: 'Print the URL of the web console',
    },
  },
  {
    title: 'Find problems',
    entries: {
      check: 'After you edit the configuration file: validate it',
      doctor: 'Before the first start, or after a fault: diagnose this host',
      test: 'After you change cables: test connections and fence agents',
      'notify ...': 'After you add a receiver: send a test notification',
      support: 'For a bug report: collect diagnostic data',
    },
  },
  {
    title: 'Operate',
    entries: {
      'package move': 'Move a package (virtual IPs and programs) to another node',
      'node halt': 'Take a node out of service, for example to patch it',
      'node run': 'Return a node to service',
      'package ...': 'Start, stop, lock or reset a package',
      'node ...': 'Lock or remove a node, or manage its fencing',
      'cluster ...': 'Start or stop all packages, or enter maintenance mode',
      'link ...': "Switch, lock or unlock this node's interfaces",
      surrender: 'Move all packages from this node to other nodes',
      takeover: 'Move all packages from another node to this node',
      'copy ...': "Replicate a package's files, and compare the copies",
      'agent ...': 'Report the health of a program to baton',
    },
  },
  {
    title: 'Change the configuration',
    entries: {
      plan: 'Preview the effect of an edited configuration file',
      apply: 'Apply a configuration file to all nodes',
      rollback: 'Return to an earlier configuration',
      'file ...': 'List, show and compare configuration revisions',
      schema: 'Print the JSON Schema of the configuration file',
    },
  },
  {
    title: 'Rehearse failures',
    entries: {
      'what-if': 'Simulate the faults that you name, and predict the outage',
      audit: 'Simulate every fault, to find single points of failure',
      drill: 'Really move a package to a standby and back, to test failover',
      demo: 'Watch a demo cluster recover from failures',
      'scenario ...': 'Run scripted failures on a test cluster, or replay recordings',
    },
  },
];

/** Sorts the commands into the groups, in the order of the help. Throws if a command belongs to no group. */
export function groupCommands<T extends { id: string }>(commands: readonly T[]): { title: string; commands: T[] }[] {
  const firstWord = (name: string): string => name.split(/[ :]/)[0]!;
  const sorted = [...commands].sort((a, b) => (a.id < b.id ? -1 : 1));
  const groups = COMMAND_GROUPS.map(({ title, entries }) => {
    const words = [...new Set(Object.keys(entries).map(firstWord))];
    return { title, commands: words.flatMap((word) => sorted.filter(({ id }) => firstWord(id) === word)) };
  });
  const missing = sorted.find((command) => !groups.some((group) => group.commands.includes(command)));
  if (missing) throw new Error(`the command ${missing.id} has no entry in COMMAND_GROUPS`);
  return groups.filter((group) => group.commands.length > 0);
}
