/**
 * Assigns every test file to one suite. The file name decides:
 *
 *   *-kernel.test.ts   npm run test:kernel   needs namespaces, real daemons, a browser or another Debian package
 *   *-slow.test.ts     npm run test:slow     computes for a long time, or downloads something
 *   any other name     npm test              needs only Node, git and the build tools
 *
 * `GUEST` and `RELEASE_ONLY` are the exceptions.
 */
import { readdirSync } from 'node:fs';
import { packageRoot } from '../src/config/version.js';

export type Suite = 'fast' | 'kernel' | 'slow' | 'guest' | 'release';

/** The vitest tag of the tests that only the release tier runs, in files that CI otherwise runs. */
export const RELEASE_TAG = 'release';

/** This is the only test of the fast suite that uses the kernel. */
export const FAILOVER = 'test/failover.test.ts';

/** This test takes a whole core, but load cannot disturb it, so `.ci/run` runs it in the background. */
const GUEST = 'test/vm/debian-12-kernel.test.ts';

/** These files take too long for CI. Each area keeps a shorter test there. */
export const RELEASE_ONLY = [
  'test/companion/console/large-kernel.test.ts',
  'test/companion/console/report-pictures-kernel.test.ts',
  'test/mutants/tested-slow.test.ts',
  'test/vm/other-kernels-kernel.test.ts',
];

/** These kernel tests tolerate a busy machine, so they run in parallel. The others depend on real time, and run one at a time. */
export const KERNEL_PARALLEL = [
  'test/cli/bad-input-kernel.test.ts',
  'test/cli/doctor/firewall-kernel.test.ts',
  'test/cli/doctor/peer-probe-kernel.test.ts',
  'test/companion/console/privileges-kernel.test.ts',
  'test/companion/console/router-kernel.test.ts',
  'test/companion/copy/rounds-kernel.test.ts',
  'test/companion/metrics/rules-kernel.test.ts',
  'test/companion/notify/tls-kernel.test.ts',
  'test/core/wire/tshark-kernel.test.ts',
  'test/daemon/provider-unit-kernel.test.ts',
  'test/drivers/agent/fence-agents-kernel.test.ts',
  'test/drivers/provider/commands-kernel.test.ts',
  'test/drivers/simulator/kernel-facts-kernel.test.ts',
  'test/drivers/simulator/neighbour-facts-kernel.test.ts',
  'test/packaging/man-pages-kernel.test.ts',
  'test/packaging/portability-kernel.test.ts',
  'test/packaging/rpm-kernel.test.ts',
  'test/simulation/pages/browser-kernel.test.ts',
];

/** Returns the suite of a test file. `path` is relative to the root of the repository. */
export function suiteOf(path: string): Suite {
  if (RELEASE_ONLY.includes(path)) return 'release';
  if (path === GUEST) return 'guest';
  if (path.endsWith('-kernel.test.ts')) return 'kernel';
  return path.endsWith('-slow.test.ts') ? 'slow' : 'fast';
}

export function testFiles(): string[] {
  return readdirSync(new URL('test', packageRoot()), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.test.ts'))
    .map((path) => `test/${path}`)
    .sort();
}
