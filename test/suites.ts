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

/** These files take too long for CI. Run them by hand when a change concerns them. */
export const RELEASE_ONLY = [
  'test/bin/install-slow.test.ts',
  'test/cli/bad-input-kernel.test.ts',
  'test/cli/interruption-kernel.test.ts',
  'test/cli/setup/commands-kernel.test.ts',
  'test/cli/setup/init-kernel.test.ts',
  'test/client/shop-kernel.test.ts',
  'test/companion/console/large-kernel.test.ts',
  'test/companion/console/monitor-kernel.test.ts',
  'test/companion/console/page-kernel.test.ts',
  'test/companion/console/report-pictures-kernel.test.ts',
  'test/companion/copy/copies-kernel.test.ts',
  'test/companion/copy/rounds-kernel.test.ts',
  'test/companion/drill/drill-kernel.test.ts',
  'test/companion/metrics/cluster-kernel.test.ts',
  'test/companion/notify/every-receiver-slow.test.ts',
  'test/companion/notify/incidents-slow.test.ts',
  'test/companion/notify/outage-mail-slow.test.ts',
  'test/companion/notify/receivers-kernel.test.ts',
  'test/core/health/exhaustive-slow.test.ts',
  'test/core/health/large-net-slow.test.ts',
  'test/core/health/monitor-slow.test.ts',
  'test/core/health/quality/locate-slow.test.ts',
  'test/core/health/quality/moves-slow.test.ts',
  'test/core/many-packages-slow.test.ts',
  'test/core/membership/standby-loss-slow.test.ts',
  'test/core/placement/planned-moves/warning-slow.test.ts',
  'test/core/reachability/reachability-slow.test.ts',
  'test/core/reconfig/apply-slow.test.ts',
  'test/core/io/recording-kernel.test.ts',
  'test/core/snapshot-slow.test.ts',
  'test/core/takeover/floating/floating-net-slow.test.ts',
  'test/core/takeover/floating/floating.property-slow.test.ts',
  'test/core/takeover/floating/input-cost-slow.test.ts',
  'test/core/takeover/floating/many-addresses-slow.test.ts',
  'test/core/takeover/operating-slow.test.ts',
  'test/core/takeover/programs-slow.test.ts',
  'test/core/takeover/strays-slow.test.ts',
  'test/core/takeover/switch/plan.property-slow.test.ts',
  'test/core/wire/fuzz-slow.test.ts',
  'test/daemon/address-label-kernel.test.ts',
  'test/daemon/beside-keepalived-kernel.test.ts',
  'test/daemon/busy-device-kernel.test.ts',
  'test/daemon/bystanders-kernel.test.ts',
  'test/daemon/container-kernel.test.ts',
  'test/daemon/control/roles-kernel.test.ts',
  'test/daemon/foreign-state-kernel.test.ts',
  'test/daemon/killed-mid-switch-kernel.test.ts',
  'test/daemon/lldp-kernel.test.ts',
  'test/daemon/probe/probe-port-kernel.test.ts',
  'test/daemon/provider-kernel.test.ts',
  'test/daemon/provider-unit-kernel.test.ts',
  'test/daemon/relayed-move-kernel.test.ts',
  'test/daemon/reload-kernel.test.ts',
  'test/daemon/shared-disk-kernel.test.ts',
  'test/daemon/startup/released-files-kernel.test.ts',
  'test/daemon/systemd-units-kernel.test.ts',
  'test/daemon/tie-breaker/distant-kernel.test.ts',
  'test/daemon/upgrade-unchanged-kernel.test.ts',
  'test/daemon/web-site-kernel.test.ts',
  'test/deb/cutover-kernel.test.ts',
  'test/deb/drain-kernel.test.ts',
  'test/docs/site-kernel.test.ts',
  'test/docs/tutorials-kernel.test.ts',
  'test/drain/matrix-kernel.test.ts',
  'test/drivers/linux/client-watcher-kernel.test.ts',
  'test/drivers/linux/gate-transit-kernel.test.ts',
  'test/drivers/namespaces/cluster-faults-kernel.test.ts',
  'test/drivers/namespaces/lab-kernel.test.ts',
  'test/drivers/provider/commands-kernel.test.ts',
  'test/model/voters-slow.test.ts',
  'test/mutants/mixed-versions-slow.test.ts',
  'test/mutants/tested-slow.test.ts',
  'test/network/host-configuration-kernel.test.ts',
  'test/packaging/arm64-kernel.test.ts',
  'test/packaging/image-kernel.test.ts',
  'test/packaging/portability-kernel.test.ts',
  'test/packaging/rpm-kernel.test.ts',
  'test/recipes/dns-dhcp-kernel.test.ts',
  'test/recipes/dns-kernel.test.ts',
  'test/recipes/kubernetes-kernel.test.ts',
  'test/recipes/nat-gateway-kernel.test.ts',
  'test/recipes/patroni-kernel.test.ts',
  'test/render/diagnosis/nonsense-slow.test.ts',
  'test/routed/routed-kernel.test.ts',
  'test/simulation/explorer/determinism-slow.test.ts',
  'test/simulation/explorer/exploration-slow.test.ts',
  'test/simulation/explorer/injector-slow.test.ts',
  'test/simulation/explorer/many-packages-slow.test.ts',
  'test/simulation/explorer/network-noise-slow.test.ts',
  'test/simulation/explorer/shrink-slow.test.ts',
  'test/simulation/key-rotation-slow.test.ts',
  'test/simulation/pages/browser-kernel.test.ts',
  'test/simulation/released-expectations-slow.test.ts',
  'test/simulation/replay/released-scenarios-slow.test.ts',
  'test/simulation/replay/replay-kernel.test.ts',
  'test/simulation/replay/replay-slow.test.ts',
  'test/simulation/what-if/agreement-slow.test.ts',
  'test/simulation/what-if/audit-slow.test.ts',
  'test/simulation/what-if/run-time-slow.test.ts',
  'test/simulation/what-if/what-if-kernel.test.ts',
  'test/simulation/what-if/what-if-slow.test.ts',
  'test/uptime/watch-explored-slow.test.ts',
  'test/uptime/watch-slow.test.ts',
  'test/vm/arm64-kernel.test.ts',
  'test/vm/drain-matrix-kernel.test.ts',
  'test/vm/other-kernels-kernel.test.ts',
];

/** These kernel tests tolerate a busy machine, so they run in parallel. The others depend on real time, and run one at a time. */
export const KERNEL_PARALLEL = [
  'test/cli/doctor/firewall-kernel.test.ts',
  'test/cli/doctor/peer-probe-kernel.test.ts',
  'test/companion/console/privileges-kernel.test.ts',
  'test/companion/console/router-kernel.test.ts',
  'test/companion/metrics/rules-kernel.test.ts',
  'test/companion/notify/tls-kernel.test.ts',
  'test/config/portable-yaml-kernel.test.ts',
  'test/core/wire/tshark-kernel.test.ts',
  'test/daemon/reachability-kernel.test.ts',
  'test/drivers/agent/dns-check-kernel.test.ts',
  'test/drivers/agent/fence-agents-kernel.test.ts',
  'test/drivers/simulator/kernel-facts-kernel.test.ts',
  'test/drivers/simulator/neighbour-facts-kernel.test.ts',
  'test/packaging/man-pages-kernel.test.ts',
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
