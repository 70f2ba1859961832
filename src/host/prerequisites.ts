/**
 * Checks which of the scripts, units, agents, users, mount points and addresses that packages need exist on this host. Each gets a
 * digest that can be compared across nodes.
 */

import { createHash } from 'node:crypto';
import { open, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { whyProgramCannotRun } from '../../drivers/agent/expected-refusal.js';
import { programPathOnThisHost } from '../../drivers/agent/program-path.js';
import { runCommandInSandbox } from '../../drivers/agent/run-once.js';
import type { Cluster, Package, PackageProgram } from '../base/cluster.js';
import { packagesWithPrograms, programsInStartOrder } from '../base/configured/package-programs.js';
import type { Ms } from '../base/time.js';
import { READ_WITHOUT_WAITING, readRegularFile } from '../config/reading/bounded-file.js';
import type { PackagePrerequisites, Input } from '../core/input.js';
import { checkUserCanRun } from './programs/command-readiness.js';
import { routeSourcesOf } from './programs/route-sources.js';

const CHECK_INTERVAL_MS: Ms = 30_000;
const ANSWERS_WITHIN_MS: Ms = 10_000;
/**
 * The placeholder digest for a prerequisite whose content is not compared between nodes, and that only has to exist.
 * Compiled programs are not hashed, because they differ harmlessly during every upgrade.
 */
const PRESENT = 'there';
/** The OCF agents whose files belong to a user, each with the parameter that names the user and its default. */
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

export interface Prerequisite {
  kind: 'command' | 'unit' | 'user' | 'mount point';
  name: string;
  /** The user that a command runs as, who may also own the command's file. */
  user?: string;
}

/**
 * Returns a package's prerequisites without duplicates. Files on the package's own storage are left out, because they
 * move with it.
 */
export function packagePrerequisites(pkg: Package): Prerequisite[] {
  const programs = programsInStartOrder(pkg);
  const own = programs.flatMap(({ mountPoint }) => (mountPoint === undefined ? [] : join(mountPoint, '/')));
  const all = programs
    .flatMap(programPrerequisites)
    .filter(({ name }) => !own.some((it) => name.startsWith(it) && name !== it));
  return [...new Map(all.map((need) => [describePrerequisite(need), need])).values()];
}

function programPrerequisites({ kind, commands, mountPoint, ocf, user: runsAs }: PackageProgram): Prerequisite[] {
  const [parameter = '', preset] = OWNERS[ocf?.type ?? ''] ?? [];
  const [path = '', option, name] = commands.start;
  const user = basename(path) === 'runuser' && option === '-u' ? name : (ocf?.parameters[parameter] ?? preset);
  const needs = Object.values(commands).map(([program]): Prerequisite => ({
    kind: 'command',
    name: program!,
    ...(runsAs && { user: runsAs }),
  }));
  if (runsAs !== undefined) needs.push({ kind: 'user', name: runsAs });
  if (kind === 'systemd') needs.push({ kind: 'unit', name: commands.start.at(-1)! });
  if (user !== undefined) needs.push({ kind: 'user', name: user });
  if (mountPoint !== undefined) needs.push({ kind: 'mount point', name: mountPoint });
  return needs;
}

export const describePrerequisite = ({ kind, name }: Prerequisite): string => `the ${kind} ${name}`;

/** Returns a prerequisite's digest, or null if it is missing or unusable. */
export async function prerequisiteDigest({ kind, name, user }: Prerequisite): Promise<string | null> {
  switch (kind) {
    case 'command': {
      const path = programPathOnThisHost(name);
      if (whyProgramCannotRun(path) === null) return scriptDigest(path).catch(() => null);
      // batond may be unable to read another user's script, so its content is not compared.
      return user === undefined || typeof (await checkUserCanRun(name, user)) === 'string' ? null : PRESENT;
    }
    case 'unit': {
      const text = await outputOf('/bin/systemctl', 'cat', '--', name);
      return text && hashOf(text.replace(/^#.*\n/gm, ''));
    }
    case 'user':
      // The UID and GID are compared, because files on a shared disk identify their owner by number.
      return (await outputOf('/usr/bin/getent', 'passwd', name))?.split(':').slice(2, 4).join(':') ?? null;
    case 'mount point':
      // EACCES counts as present, because batond may be unable to enter other users' directories even though programs
      // can.
      return stat(name).then(
        () => PRESENT,
        ({ code }: NodeJS.ErrnoException) => (code === 'EACCES' ? PRESENT : null),
      );
  }
}

const hashOf = (content: string | Buffer): string => createHash('sha256').update(content).digest('hex').slice(0, 12);

async function scriptDigest(path: string): Promise<string> {
  await using file = await open(path, READ_WITHOUT_WAITING);
  const { buffer } = await file.read(Buffer.alloc(2), 0, 2, 0);
  return buffer.toString() === '#!' ? hashOf(await readRegularFile(path)) : PRESENT;
}

async function outputOf(...command: string[]): Promise<string | null> {
  const { outcome, output } = await runCommandInSandbox(command, '', ANSWERS_WITHIN_MS);
  return outcome.how === 'exited' && outcome.code === 0 ? output : null;
}

/**
 * Reports the prerequisites immediately and whenever they change, and returns a function that stops the watch. They are
 * checked one at a time, so that a hung mount blocks only one thread.
 */
export function watchPrerequisites(
  cluster: Cluster,
  node: string,
  handleInput: (input: Input & { kind: 'equipment-seen' }) => void,
): () => void {
  const mine = packagesWithPrograms(cluster).filter(({ nodes }) => nodes.includes(node));
  let lastReported = '';
  let isStopped = mine.length === 0;
  const check = async (): Promise<void> => {
    const packages: Record<string, PackagePrerequisites> = {};
    for (const pkg of mine) {
      for (const need of packagePrerequisites(pkg)) {
        if (!isStopped) (packages[pkg.name] ??= {})[describePrerequisite(need)] = await prerequisiteDigest(need);
      }
    }
    for (const pkg of mine) {
      for (const { address, isPresent } of routeSourcesOf(cluster, node, pkg)) {
        (packages[pkg.name] ??= {})[`the source address ${address} of a route`] = isPresent ? PRESENT : null;
      }
    }
    if (isStopped) return;
    if (JSON.stringify(packages) !== lastReported) handleInput({ kind: 'equipment-seen', packages });
    lastReported = JSON.stringify(packages);
    setTimeout(() => void check(), CHECK_INTERVAL_MS).unref();
  };
  void check();
  return () => (isStopped = true);
}
