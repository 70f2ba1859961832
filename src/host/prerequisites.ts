/** What this host has of the scripts, units, agents, users and mount points that packages need, each as a digest to compare with other nodes. */
import { createHash } from 'node:crypto';
import { open, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { runOnce } from '../../drivers/agent/run-once.js';
import { distrust } from '../../drivers/agent/trust.js';
import type { Cluster, Package, Program } from '../config/cluster.js';
import type { Equipment, Input, Ms } from '../input.js';
import { packagesWithPrograms, programsOf } from '../package/programs.js';

const LOOK_EACH_MS: Ms = 30_000;
const ANSWERS_WITHIN_MS: Ms = 10_000;
/** Of what only has to be there. Compiled programs differ during every upgrade, and that harms nobody. */
const THERE = 'there';
/** Agents whose files belong to a user: the parameter that names it, and its default. */
const OWNERS: Readonly<Record<string, [string, string?]>> = {
  pgsql: ['pgdba', 'postgres'],
  mysql: ['user', 'mysql'],
  mariadb: ['user', 'mysql'],
  redis: ['user', 'redis'],
  named: ['named_user'],
  tomcat: ['tomcat_user'],
  oracle: ['user'],
  anything: ['user'],
};

export interface Need {
  kind: 'command' | 'unit' | 'user' | 'mount point';
  name: string;
}

/** Each once. What lies on the package's own storage comes with it. */
export function needsOf(one: Package): Need[] {
  const programs = programsOf(one);
  const own = programs.flatMap(({ mountPoint }) => (mountPoint === undefined ? [] : join(mountPoint, '/')));
  const all = programs
    .flatMap(needsOfProgram)
    .filter(({ name }) => !own.some((it) => name.startsWith(it) && name !== it));
  return [...new Map(all.map((need) => [textOf(need), need])).values()];
}

function needsOfProgram({ kind, commands, mountPoint, ocf }: Program): Need[] {
  const [parameter = '', preset] = OWNERS[ocf?.type ?? ''] ?? [];
  const [path = '', option, name] = commands.start;
  const user = basename(path) === 'runuser' && option === '-u' ? name : (ocf?.parameters[parameter] ?? preset);
  const needs = Object.values(commands).map(([program]): Need => ({ kind: 'command', name: program! }));
  if (kind === 'systemd') needs.push({ kind: 'unit', name: commands.start.at(-1)! });
  if (user !== undefined) needs.push({ kind: 'user', name: user });
  if (mountPoint !== undefined) needs.push({ kind: 'mount point', name: mountPoint });
  return needs;
}

export const textOf = ({ kind, name }: Need): string => `the ${kind} ${name}`;

/** Null: it is missing, or cannot be used. */
export async function digestOf({ kind, name }: Need): Promise<string | null> {
  switch (kind) {
    case 'command':
      return distrust(name) === null ? scriptDigest(name).catch(() => null) : null;
    case 'unit': {
      const text = await outputOf('/bin/systemctl', 'cat', '--', name);
      return text && hashOf(text.replace(/^#.*\n/gm, ''));
    }
    case 'user':
      // Files on a shared disk know their owner by number.
      return (await outputOf('/usr/bin/getent', 'passwd', name))?.split(':').slice(2, 4).join(':') ?? null;
    case 'mount point':
      // batond may not enter the folders of other users, though programs may.
      return stat(name).then(
        () => THERE,
        ({ code }: NodeJS.ErrnoException) => (code === 'EACCES' ? THERE : null),
      );
  }
}

const hashOf = (content: string | Buffer): string => createHash('sha256').update(content).digest('hex').slice(0, 12);

async function scriptDigest(path: string): Promise<string> {
  const file = await open(path);
  try {
    const { buffer } = await file.read(Buffer.alloc(2), 0, 2, 0);
    return buffer.toString() === '#!' ? hashOf(await file.readFile()) : THERE;
  } finally {
    await file.close();
  }
}

async function outputOf(...command: string[]): Promise<string | null> {
  const { outcome, output } = await runOnce(command, '', ANSWERS_WITHIN_MS);
  return outcome.how === 'exited' && outcome.code === 0 ? output : null;
}

/** Tells at once, and of each change. One thing at a time, so that a mount that hangs holds one thread only. Returns what ends it. */
export function watchEquipment(
  cluster: Cluster,
  node: string,
  take: (input: Input & { kind: 'equipment-seen' }) => void,
): () => void {
  const mine = packagesWithPrograms(cluster).filter(({ nodes }) => nodes.includes(node));
  let told = '';
  let isOver = mine.length === 0;
  const look = async (): Promise<void> => {
    const packages: Record<string, Equipment> = {};
    for (const one of mine)
      for (const need of needsOf(one)) if (!isOver) (packages[one.name] ??= {})[textOf(need)] = await digestOf(need);
    if (isOver) return;
    if (JSON.stringify(packages) !== told) take({ kind: 'equipment-seen', packages });
    told = JSON.stringify(packages);
    setTimeout(() => void look(), LOOK_EACH_MS).unref();
  };
  void look();
  return () => (isOver = true);
}
