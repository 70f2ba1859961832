/** The command lines that the benchmark times. They run in this order, and leave the cluster as they found it. */

export interface Invocation {
  /** The command and its arguments, separated by spaces. `SCRATCH` stands for an empty directory. */
  line: string;
  /** The default is the first node. `spare` is a host that is not in the cluster. */
  on?: 'spare';
  needsPackages?: true;
}

const each = (lines: string[], more: Omit<Invocation, 'line'> = {}): Invocation[] =>
  lines.map((line) => ({ line, ...more }));

export const INVOCATIONS: readonly Invocation[] = [
  ...each(['status', 'status --json', 'check', 'doctor', 'events', 'why eth0', 'console', 'schema', 'test']),
  ...each(['links', 'links --matrix', 'links --history', 'links --history --since 365d']),
  ...each(['file log', 'file show', 'file diff', 'plan SCRATCH/next.yaml', 'apply SCRATCH/next.yaml --no-rehearsal']),
  ...each(['rollback --dry-run', 'support --out SCRATCH/support.tar.gz', 'keygen --out SCRATCH/key']),
  ...each(['link lock eth1', 'link unlock eth1', 'link switch --net public --dry-run']),
  ...each(['scenario list', 'scenario run cable-pulled --on simulator', 'scenario explore --seeds 1..1']),
  ...each(['what-if power-off node0', 'audit']),
  ...each(
    [
      ...['why p0', 'report', 'report --since 365d', 'drill p0 --dry-run', 'surrender --dry-run'],
      ...['takeover node1 --dry-run', 'cluster halt --dry-run', 'cluster run --dry-run'],
      ...['package lock p0', 'package unlock p0', 'package disable p0', 'package enable p0', 'package reset-failed p0'],
      ...['package halt p0', 'package start p0', 'package move p0 --to node1', 'node lock node1', 'node unlock node1'],
      ...['node halt node1 --force', 'node run node1'],
    ],
    { needsPackages: true },
  ),
  ...each(
    [
      'discover',
      'init 10.77.9.9 --config SCRATCH/first.yaml --dry-run',
      'join node0 --node spare --ssh SCRATCH/ssh --dry-run',
    ],
    { on: 'spare' },
  ),
];

/** The commands that are not timed here, by reason. */
export const UNTIMED_COMMANDS: Readonly<Record<string, readonly string[]>> = {
  'They run until they are stopped, or at the pace of a reader': ['daemon', 'arbiter serve', 'demo'],
  'They have a benchmark of their own': ['import', 'cutover'],
  'They take as long as the device or the program that they use': [
    ...['arbiter clear', 'arbiter credentials', 'arbiter init', 'arbiter set', 'copy drift', 'copy run', 'copy status'],
    ...['notify test', 'node unfence', 'agent report'],
  ],
  'They need a failed node or a recording of one': ['node fenced', 'node remove', 'package clear', 'scenario replay'],
};

export const commandOf = ({ line }: Invocation, commands: readonly string[]): string | undefined =>
  commands.find((command) => `${line} `.startsWith(`${command} `));
