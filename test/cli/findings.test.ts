import { expect, test } from 'vitest';
import { diagnose } from '../../src/render/diagnosis/diagnose.js';
import { diagnoseCluster } from '../../src/cli/doctor/cluster-problems.js';
import { healthyEvidence } from './healthy-host.js';
import { noColors } from '../../src/render/text/colors.js';
import { buildStatusDocument } from '../../src/cli/output/status-document.js';
import { statusText } from '../../src/cli/output/status-text.js';
import type { DaemonStatus } from '../../src/client/document.js';
import type { NodeStatus, PackageStatus, PeerStatus } from '../../src/core/status.js';
import { emptyNodeStatus } from './bare-status.js';
import { upgradeStatus } from '../../src/client/released-status.js';

const web: PackageStatus = {
  name: 'web',
  since: 0,
  node: 'beta',
  epoch: '1.2',
  enabled: true,
  locked: false,
  state: 'running',
  addresses: ['10.77.0.100'],
};
const beta: PeerStatus = { node: 'beta', health: 'alive', since: 0, nics: { eth0: 'up', eth1: 'up' } };

function daemonWith(more: Partial<NodeStatus>): DaemonStatus {
  const status = upgradeStatus({ ...emptyNodeStatus, peers: [beta], packages: [web], ...more });
  return { version: '1', pid: 1, uptimeMs: 0, lateness: { p99Ms: 0, maxMs: 0 }, shadow: false, inputs: 0, status };
}

test('a healthy cluster has no findings', () => {
  expect(diagnose(daemonWith({}).status)).toEqual([]);
  expect(buildStatusDocument(daemonWith({}), 0).severity).toBe('ok');
});

test("another node's dead interface is a warning in status, --check and --json", () => {
  const nics = { eth0: 'down carrier', eth1: 'up' };
  const daemon = daemonWith({ peers: [{ ...beta, nics }] });
  const text = 'Interface eth0 on beta is down (no carrier).';
  expect(diagnose(daemon.status)).toMatchObject([{ severity: 'warning', text }]);
  expect(statusText(daemon, noColors)).toContain(`WARNING   ${text}`);
  expect(buildStatusDocument(daemon, 0)).toMatchObject({ severity: 'warning', nodes: [{}, { nicStates: nics }] });
});

test('what an offline node last reported about its interfaces is not repeated', () => {
  const { status } = daemonWith({ packages: [], peers: [{ ...beta, health: 'lost', nics: { eth0: 'down carrier' } }] });
  expect(diagnose(status)).toMatchObject([{ severity: 'warning', text: 'Node beta is offline.' }]);
});

test('a running package that clients cannot reach is critical, even without an alarm', () => {
  const daemon = daemonWith({ packages: [{ ...web, checks: { beta: { passes: false, fails: 'tcp 80' } } }] });
  expect(diagnose(daemon.status).map(({ severity }) => severity)).toEqual(['critical']);
  expect(statusText(daemon, noColors).join('\n')).toMatch(
    /^CRITICAL {2}web \(10.77.0.100\) is DOWN[^]*^web +running but down/m,
  );
  expect(buildStatusDocument(daemon, 0)).toMatchObject({
    severity: 'critical',
    packages: [{ state: 'running', availability: 'down' }],
  });
});

test('an alarm for a fault that clients do not notice is a warning that says which node serves them and what to do', () => {
  const daemon = daemonWith({
    alarms: [{ since: 0, what: 'node-lost', about: { node: 'gamma' }, text: 'gamma is offline' }],
  });
  expect(statusText(daemon, noColors).join('\n')).toMatch(
    /^WARNING +gamma is offline\. \[node-lost.*\n +Effect: web .* served by beta\.\n +What to do: \S/m,
  );
});

test('status and doctor say why a package is not verified, and neither calls that a problem', () => {
  const reachability = { state: 'unverified', text: 'no ping was ever answered', since: 1000 } as const;
  const daemon = daemonWith({ now: 3000, packages: [{ ...web, reachability }] });
  const text = 'The reachability of web is not verified: no ping was ever answered.';
  expect(statusText(daemon, noColors)).toContain(text);
  expect(diagnoseCluster({ ...healthyEvidence, daemon })).toMatchObject([{ severity: 'note', text }]);
  expect(buildStatusDocument(daemon, 60_000)).toMatchObject({
    severity: 'ok',
    diagnosis: null,
    packages: [{ reachability: { since: '1970-01-01T00:00:58.000Z' } }],
  });
});

test('status, --json and doctor report an unreachable package in the same words', () => {
  const reachability = { state: 'unreachable', text: 'its pings are not answered', since: 0 } as const;
  const daemon = daemonWith({ packages: [{ ...web, reachability }] });
  const text = 'web (10.77.0.100) is DOWN: its pings are not answered.';
  expect(statusText(daemon, noColors)[0]).toBe(`CRITICAL  ${text}`);
  expect(diagnoseCluster({ ...healthyEvidence, daemon })).toMatchObject([{ severity: 'error', text }]);
  expect(buildStatusDocument(daemon, 0).diagnosis).toMatchObject({ severity: 'critical', cause: text, fix: null });
});

test('a danger to the data is never folded under an outage that it does not explain', () => {
  const { status } = daemonWith({
    packages: [{ ...web, checks: { beta: { passes: false, fails: 'tcp 80' } } }],
    alarms: [
      {
        since: 0,
        what: 'stale-storage',
        about: { package: 'web' },
        text: 'web has moved to beta, but alpha may still have its storage',
      },
    ],
  });
  expect(diagnose(status).map(({ title }) => title)).toEqual([
    'Package web is down',
    'Storage in use on the wrong node',
  ]);
});
