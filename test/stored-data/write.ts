/**
 * `write.js VERSION PROGRAM` lets a release's `baton` command run a cluster, and saves its stored data as the fixture of that
 * version. An operator changes the configuration, moves the package to beta and halts alpha, and all nodes then lose power.
 */

import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { waitUntil } from '../kit/wait.js';
import { ADDRESS, archiveOf, buildSite, destroySite, NODES } from './site.js';

const [release, program] = process.argv.slice(2);
if (release === undefined || program === undefined) throw new Error('usage: write.js VERSION PROGRAM');
const lab = new NamespacesLab();

async function operate(command: string): Promise<void> {
  const words = command.split(' ');
  await waitUntil(`baton ${command} succeeds`, async () => (await lab.runCommand('alpha', words)).code === 0);
}

try {
  const folder = await buildSite(lab);
  for (const node of NODES) lab.install(node, program);
  await Promise.all(NODES.map((node) => lab.startDaemon(node)));
  lab.begin();
  await waitUntil('alpha answers', () => lab.currentOwner(ADDRESS) === 'alpha');
  const file = lab.pathOf('alpha', 'cluster.yaml');
  writeFileSync(`${file}.new`, readFileSync(file, 'utf8').replace('200ms', '300ms'));
  await operate(`apply ${file}.new`);
  await operate('package move web --to beta');
  await operate('node halt alpha');
  await sleep(2000);
  await Promise.all(NODES.map((node) => lab.injectFault({ fault: 'power-off', node })));
  const files = NODES.flatMap((node) => [`${node}/cluster.yaml`, `${node}/state`]);
  // One recording is enough, and they are much larger than the rest.
  const omitted = ['--exclude=alpha/state/recording-*', '--exclude=gamma/state/recording-*'];
  execFileSync('tar', ['-czf', archiveOf(release), '-C', folder, ...omitted, ...files]);
} finally {
  await destroySite(lab);
}
