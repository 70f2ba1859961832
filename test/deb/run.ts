/** `npm run test:deb -- [PART...]`: builds the Debian package, checks it with lintian, and tests it on two servers. */

import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { PackagingError } from '../../packaging/packaging-error.js';
import { requireTools, runTool } from '../../packaging/tools.js';
import { hasSystemd } from '../daemon/systemd.js';
import { asRoot } from '../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { DEB_VERSIONS } from './life-cycle.js';
import { DEB_PARTS, PART_NICS } from './parts.js';
import { buildDeb, buildRpm, debianRoot } from './root.js';
import { DebianTestSite } from './site.js';

/** The servers cannot reach a mirror, so apt's lists and cache must hold what the quick start installs. */
const CACHE_HAPROXY = [
  // The part `rpm` installs its package with Debian's build of rpm.
  '--include=rpm',
  // The package recommends psmisc.
  '--include=psmisc',
  '--skip=cleanup/apt/lists,cleanup/apt/cache',
  '--customize-hook=APT_CONFIG="$MMDEBSTRAP_APT_CONFIG" apt-get install -y --download-only haproxy',
];

/** BATON_DEB_NODE names the Node of the second version, so that the upgrade also replaces Node. */
const nodeOf = (version: string): string | undefined =>
  version === DEB_VERSIONS.next ? process.env['BATON_DEB_NODE'] : undefined;

function selectParts(names: string[]): string[] {
  const known = Object.keys(DEB_PARTS);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new PackagingError(`unknown part "${unknown}"; choose from ${known.join(', ')}`);
  return known.filter((name) => names.length === 0 || names.includes(name));
}

async function timed(name: string, step: () => Promise<string | void> | string | void): Promise<void> {
  const begun = performance.now();
  const figure = await step();
  console.log(`ok ${name} (${figure ? `${figure}; ` : ''}${((performance.now() - begun) / 1000).toFixed(0)} s)`);
}

async function main(): Promise<void> {
  const parts = selectParts(process.argv.slice(2));
  const hasLifeCycle = parts.includes('life-cycle');
  const needsLintian = hasLifeCycle && process.env['BATON_DEB_LINTIAN'] !== '0';
  if (!asRoot || !hasSystemd) throw new PackagingError('it needs root that may make namespaces, systemd, and cgroup2');
  requireTools({
    mmdebstrap: 'mmdebstrap',
    ping: 'iputils-ping',
    curl: 'curl',
    ...(parts.includes('ansible') && { 'ansible-playbook': 'ansible-core', ssh: 'openssh-client' }),
    ...(needsLintian && { lintian: 'lintian' }),
  });
  const folder = createTempDirectory('deb-test');
  const suite = process.env['BATON_DEB_SUITE'] ?? 'bookworm';
  const shared = join(folder, 'shared');
  let site: DebianTestSite | undefined;
  const cleanUp = async (): Promise<void> => {
    await site?.remove();
    removeDirectory(folder);
  };
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void cleanUp().then(() => process.exit(1)));
  try {
    mkdirSync(shared);
    // Only the parts that upgrade need a second version.
    const hasUpgrade = parts.some((part) => ['guide', 'life-cycle', 'ansible', 'tie-breaker'].includes(part));
    let file = '';
    await timed('the packages are built', () => {
      for (const version of hasUpgrade ? Object.values(DEB_VERSIONS) : [DEB_VERSIONS.first]) {
        file = buildDeb(version, shared, nodeOf(version));
      }
      if (parts.includes('rpm')) {
        for (const version of Object.values(DEB_VERSIONS)) buildRpm(version, shared, nodeOf(version));
      }
    });
    if (needsLintian) {
      await timed('lintian passes', () => void runTool('lintian', ['--fail-on', 'error,warning', file]));
    }
    let base = '';
    await timed(`Debian ${suite} is installed`, () => {
      base = debianRoot(suite, ['man-db', 'zsh', 'python3-apt', 'ifupdown', 'curl'], CACHE_HAPROXY);
    });
    for (const part of parts) {
      const built = (site = new DebianTestSite(base, join(folder, part), shared, PART_NICS[part]));
      await timed(`${part}: two servers boot`, () => built.boot());
      for (const [name, step] of Object.entries(DEB_PARTS[part]!)) await timed(name, () => step(built));
      site = undefined;
      await built.remove();
      // The next part's cluster has another key, and would refuse this arbiter disk.
      rmSync(join(shared, 'arbiter'), { force: true });
    }
  } catch (error) {
    for (const on of site ? [site.alpha, site.beta] : []) {
      console.error(
        `── ${on.name}\n${on.try('baton status || true; journalctl -n 25 -o cat -u batond -u baton-gate').text}`,
      );
    }
    throw error;
  } finally {
    await cleanUp();
  }
}

try {
  await main();
} catch (error) {
  if (!(error instanceof PackagingError)) throw error;
  console.error(`test:deb: ${error.message}`);
  process.exitCode = 1;
}
