/**
 * Assigns every test file to one suite. The file name decides:
 *
 *   *-kernel.test.ts   npm run test:kernel   needs namespaces, real daemons, a browser or another Debian package
 *   *-slow.test.ts     npm run test:slow     computes for a long time, or downloads something
 *   any other name     npm test              needs only Node, git and the build tools
 *
 * The exceptions are `GUEST`, and the files that have the release tag as a whole.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { packageRoot } from '../src/config/version.js';

export type Suite = 'fast' | 'kernel' | 'slow' | 'guest' | 'release';

/** The vitest tag of the tests that only the release tier runs. */
export const RELEASE_TAG = 'release';

/** This is the only test of the fast suite that uses the kernel. */
export const FAILOVER = 'test/failover.test.ts';

/** This test takes a whole core, but load cannot disturb it, so `.ci/run` runs it in the background. */
const GUEST = 'test/vm/debian-12-kernel.test.ts';

/** vitest would import a file with this comment only to skip its tests, so the file belongs to no suite of CI. */
const RELEASE_MODULE = new RegExp(`(?://|\\*)\\s*@module-tag\\s+${RELEASE_TAG}\\b`);

/** These kernel tests tolerate a busy machine, so they run in parallel. The others depend on real time, and run one at a time. */
export const KERNEL_PARALLEL = [
  'test/cli/bad-input-kernel.test.ts',
  'test/cli/commands-kernel.test.ts',
  'test/cli/current-user-kernel.test.ts',
  'test/cli/cutover/routes-kernel.test.ts',
  'test/cli/doctor/firewall-kernel.test.ts',
  'test/cli/doctor/peer-probe-kernel.test.ts',
  'test/cli/monitoring-plugin-kernel.test.ts',
  'test/cli/rollback-kernel.test.ts',
  'test/cli/setup/commands-kernel.test.ts',
  'test/cli/setup/gateway-kernel.test.ts',
  'test/cli/setup/host-advice-kernel.test.ts',
  'test/cli/setup/init-kernel.test.ts',
  'test/cli/setup/join-running-kernel.test.ts',
  'test/cli/setup/monitor-kernel.test.ts',
  'test/cli/setup/removal-kernel.test.ts',
  'test/cli/setup/sudo-kernel.test.ts',
  'test/client/shop-kernel.test.ts',
  'test/companion/console/page-kernel.test.ts',
  'test/companion/console/privileges-kernel.test.ts',
  'test/companion/console/router-kernel.test.ts',
  'test/companion/console/stale-page-kernel.test.ts',
  'test/companion/metrics/cluster-kernel.test.ts',
  'test/companion/metrics/rules-kernel.test.ts',
  'test/companion/notify/receivers-kernel.test.ts',
  'test/companion/notify/tls-kernel.test.ts',
  'test/config/host-commands-kernel.test.ts',
  'test/config/portable-yaml-kernel.test.ts',
  'test/core/wire/tshark-kernel.test.ts',
  'test/daemon/command-rights-kernel.test.ts',
  'test/daemon/control/roles-kernel.test.ts',
  'test/daemon/reachability-kernel.test.ts',
  'test/daemon/reload-kernel.test.ts',
  'test/daemon/startup/state-lock-kernel.test.ts',
  'test/daemon/startup/unapplied-file-kernel.test.ts',
  'test/daemon/unit-kernel.test.ts',
  'test/daemon/unprivileged-kernel.test.ts',
  'test/docs/site-kernel.test.ts',
  'test/drivers/agent/dns-check-kernel.test.ts',
  'test/drivers/agent/fence-agents-kernel.test.ts',
  'test/drivers/arbiter/etcd-kernel.test.ts',
  'test/drivers/linux/gate-packets-kernel.test.ts',
  'test/drivers/linux/netlink/nftables-kernel.test.ts',
  'test/drivers/linux/netlink/rtnetlink-kernel.test.ts',
  'test/drivers/linux/netlink/sock-diag-kernel.test.ts',
  'test/drivers/linux/storage/state-store-kernel.test.ts',
  'test/drivers/provider/commands-kernel.test.ts',
  'test/drivers/simulator/kernel-facts-kernel.test.ts',
  'test/drivers/simulator/neighbour-facts-kernel.test.ts',
  'test/host/hardened-kernel.test.ts',
  'test/host/network/gate-readiness-kernel.test.ts',
  'test/host/network/mac-readiness-kernel.test.ts',
  'test/host/programs/ocf-readiness-kernel.test.ts',
  'test/network/histories/histories-kernel.test.ts',
  'test/network/host-configuration-kernel.test.ts',
  'test/packaging/man-pages-kernel.test.ts',
  'test/packaging/portability-kernel.test.ts',
  'test/packaging/rpm-kernel.test.ts',
  'test/recipes/gateway/recipe-kernel.test.ts',
  'test/recipes/kubernetes-kernel.test.ts',
  'test/recipes/mariadb/recipe-kernel.test.ts',
  'test/recipes/patroni-kernel.test.ts',
  'test/render/diagnosis/advice-kernel.test.ts',
  'test/render/diagnosis/missing-address-kernel.test.ts',
  'test/routed/routed-kernel.test.ts',
  'test/simulation/pages/browser-kernel.test.ts',
];

const textOf = (path: string): string => readFileSync(new URL(path, packageRoot()), 'utf8');

/** Returns the suite of a test file. `path` is relative to the root of the repository. */
export function suiteOf(path: string, text: string = textOf(path)): Suite {
  if (RELEASE_MODULE.test(text)) return 'release';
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
