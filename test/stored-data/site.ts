/** Describes the cluster whose state directories each release has written into `VERSION.tar.gz`. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { packageRoot } from '../../src/config/version.js';
import { plainNetwork } from '../bench/network.js';
import { removeDirectory } from '../kit/directory.js';

export const NODES = ['alpha', 'beta', 'gamma'];
export const ADDRESS = '10.77.0.100';
/** The stored revisions contain the path of the key, so it must be the same in every run. */
const KEY_PATH = '/run/baton-stored-data/cluster.key';

export const archiveOf = (release: string): string =>
  join(fileURLToPath(packageRoot()), `test/stored-data/${release}.tar.gz`);

/** Builds the lab without starting a daemon. Returns the directory that has the directories of its nodes. */
export async function buildSite(lab: NamespacesLab): Promise<string> {
  mkdirSync(dirname(KEY_PATH), { recursive: true, mode: 0o700 });
  writeFileSync(KEY_PATH, `${'5a'.repeat(16)}${'c3'.repeat(16)}\n`, { mode: 0o600 });
  const packages = { web: { nodes: NODES, resources: [{ address: ADDRESS, net: 'public' }] } };
  await lab.build(plainNetwork(NODES, [ADDRESS], { key: KEY_PATH, record: true, packages }));
  return dirname(lab.pathOf('alpha', '.'));
}

export async function destroySite(lab: NamespacesLab): Promise<void> {
  await lab.destroy();
  removeDirectory(dirname(KEY_PATH));
}
