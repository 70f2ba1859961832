/** `npm run test:deb`: builds the Debian package, has lintian look at it, and takes it through its life on two servers. */
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { DEPENDS } from '../../packaging/control.js';
import { Refusal } from '../../packaging/refusal.js';
import { demandTools, runTool } from '../../packaging/tools.js';
import { hasSystemd } from '../daemon/systemd.js';
import { asRoot } from '../drivers/linux/inside.js';
import { STEPS, VERSIONS } from './life.js';
import { Site } from './site.js';

const BUILDER = fileURLToPath(new URL('../../packaging/run.js', import.meta.url));
/** Beside apt and what the package depends on. */
const ON_A_SERVER = ['systemd-sysv', 'dbus', 'openssh-server', 'sudo', 'bsdutils', 'man-db', 'zsh'];

async function timed(name: string, step: () => Promise<string | void> | string | void): Promise<void> {
  const begun = performance.now();
  const figure = await step();
  console.log(`ok ${name} (${figure ? `${figure}; ` : ''}${((performance.now() - begun) / 1000).toFixed(0)} s)`);
}

/** One that is there already is taken as it is. */
function makeRoot(base: string): void {
  if (existsSync(base)) return;
  const include = `--include=${[...ON_A_SERVER, ...DEPENDS].join()}`;
  runTool('mmdebstrap', ['--variant=apt', '--format=directory', include, 'bookworm', `${base}.new`]);
  renameSync(`${base}.new`, base);
}

function build(version: string, out: string): string {
  return runTool(process.execPath, [BUILDER, '--deb-version', version, '--compression', 'gzip', '--out', out]).trim();
}

async function main(): Promise<void> {
  if (!asRoot || !hasSystemd) throw new Refusal('it needs root that may make namespaces, systemd, and cgroup2');
  demandTools({ mmdebstrap: 'mmdebstrap', lintian: 'lintian', ping: 'iputils-ping' });
  const folder = mkdtempSync(join(tmpdir(), 'baton-deb-test-'));
  const base = resolve(process.env['BATON_DEB_ROOT'] ?? join(folder, 'base'));
  const shared = join(folder, 'shared');
  let site: Site | undefined;
  const cleanUp = async (): Promise<void> => {
    await site?.remove();
    rmSync(folder, { recursive: true, force: true });
  };
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void cleanUp().then(() => process.exit(1)));
  try {
    mkdirSync(shared);
    let file = '';
    await timed('two versions are built', () => {
      for (const version of Object.values(VERSIONS)) file = build(version, shared);
    });
    if (process.env['BATON_DEB_LINTIAN'] !== '0')
      await timed('lintian is content', () => void runTool('lintian', ['--fail-on', 'error,warning', file]));
    await timed('a root of Debian 12 is there', () => makeRoot(base));
    const built = (site = new Site(base, folder, shared));
    await timed('two servers boot', () => built.boot());
    for (const [name, step] of Object.entries(STEPS)) await timed(name, () => step(built));
  } catch (error) {
    for (const on of site ? [site.alpha, site.beta] : [])
      console.error(
        `── ${on.name}\n${on.try('baton status || true; journalctl -n 25 -o cat -u batond -u baton-gate').text}`,
      );
    throw error;
  } finally {
    await cleanUp();
  }
}

try {
  await main();
} catch (error) {
  if (!(error instanceof Refusal)) throw error;
  console.error(`test:deb: ${error.message}`);
  process.exitCode = 1;
}
