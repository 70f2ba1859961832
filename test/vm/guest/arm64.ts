/** This program runs in the arm64 guest. It runs the installed `baton` on three nodes, and prints one line of JSON. */

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { openSync, writeFileSync } from 'node:fs';
import { runUnchecked } from '../../../drivers/namespaces/shell.js';
import { readFileOrNull } from '../../../src/host/host-files.js';
import { clusterFile, FailoverSite, NODES, type Failovers } from '../../platforms/failovers.js';

export interface Arm64Observations {
  failovers?: Failovers;
  /** The error that ended the run early, if any, and the end of each daemon's log. */
  diagnostics: string;
}

const daemons = new Map<string, ChildProcess>();
const logOf = (node: string): string => `/tmp/${node}.log`;
const pathsOf = (node: string): string[] => [
  '--config=/etc/cluster.yaml',
  `--run-dir=/run/${node}`,
  `--state-dir=/var/lib/${node}`,
];

const site: FailoverSite = new FailoverSite({
  async start(node, namespace) {
    const log = openSync(logOf(node), 'a');
    const args = ['netns', 'exec', namespace, 'baton', 'daemon', `--node=${node}`, ...pathsOf(node)];
    const daemon = spawn('ip', args, { stdio: ['ignore', log, log] });
    daemons.set(node, daemon);
    await once(daemon, 'spawn');
  },
  async powerOff(node) {
    const daemon = daemons.get(node)!;
    if (daemon.kill('SIGKILL')) await once(daemon, 'exit');
  },
  baton: (node, ...args) =>
    runUnchecked('ip', ['netns', 'exec', site.namespaceOf(node).name, 'baton', ...args, ...pathsOf(node)]),
});

writeFileSync('/etc/cluster.key', 'ba'.repeat(32), { mode: 0o600 });
writeFileSync('/etc/cluster.yaml', clusterFile('/etc/cluster.key'));
const observations: Arm64Observations = { diagnostics: '' };
try {
  observations.failovers = await site.run();
} catch (error) {
  observations.diagnostics = String((error as Error).stack);
}
for (const node of NODES) observations.diagnostics += `\n${node}:\n${readFileOrNull(logOf(node))?.slice(-6000)}`;
process.stdout.write(`${JSON.stringify(observations)}\n`, () => process.exit());
