import { describe, expect, it } from 'vitest';
import { auditText } from '../../../src/cli/output/audit-text.js';
import { noColors } from '../../../src/render/text/colors.js';
import { runAuditCase } from '../../../src/simulation/what-if/audit-case.js';
import { runAudit, type AuditResult } from '../../../src/simulation/what-if/audit.js';
import { listComponents } from '../../../src/simulation/what-if/components.js';
import { findSinglePointsOfFailure } from '../../../src/simulation/what-if/finding.js';
import { collectAuditWarnings } from '../../../src/simulation/what-if/warnings.js';
import { situationFromSample, sampleSituation, TWO_SWITCH_CONFIG } from './sample.js';

const LONE = `
cluster: lone
key: /etc/baton/cluster.key
nets: { public: {} }
nodes: { alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } } }
switches: { left: [alpha.eth0], right: [alpha.eth1] }
`;

const found = ({ findings }: AuditResult): string[] => findings.map(({ kind, name }) => `${kind} ${name}`);

describe('an audit', () => {
  it('an audit finds exactly the planted single points of failure, each with a fix', async () => {
    const report = await runAudit(situationFromSample('single-points'), { double: false, jobs: 1 });
    expect(found(report)).toEqual(['switch lan', 'NIC alpha.eth0', 'heartbeat private1', 'quorum none']);
    expect(report.findings.map(({ cure }) => cure)).toEqual([
      expect.stringMatching(/Give alpha and beta a standby interface on a switch other than lan/),
      expect.stringMatching(/Give alpha a standby interface on network public/),
      expect.stringMatching(/second private heartbeat network/),
      expect.stringMatching(/an arbiter/),
    ]);
    expect(report.trouble).toEqual([]);
    const off = report.singles.find(({ faults }) => faults[0] === 'power-off alpha')!;
    expect(off.effects).toMatchObject([{ subject: 'web', before: 'alpha', after: 'beta', forGood: false }]);
    const text = auditText(report, noColors).join('\n');
    expect(text).toMatch(/Single points of failure: 4\n/);
    expect(text).toMatch(/\npower-off alpha +web +\d+ ms +alpha → beta\n/);
  });

  it('an audit finds no single point of failure in the corrected sample', { tags: 'release' }, async () => {
    const report = await runAudit(situationFromSample('cured'), { double: false, jobs: 1 });
    expect(found(report)).toEqual([]);
    expect(report.cautions).toEqual([]);
    expect(report.trouble).toEqual([]);
    expect(report.tried).toBeGreaterThan(40);
    expect(auditText(report, noColors).join('\n')).toMatch(/Single points of failure: none/);
  });

  it(
    'an audit recommends a ping target if each node already has a standby NIC on another switch',
    { tags: 'release' },
    async () => {
      const { findings } = await runAudit(sampleSituation(LONE), { double: false, jobs: 1 });
      expect(findings.find(({ kind }) => kind === 'switch')?.cure).toMatch(
        /^Add a ping target, such as the router, to network public/,
      );
    },
  );

  it(
    'an audit reports components that are down now, and recommends repair instead of redesign',
    { tags: 'release' },
    async () => {
      const ill = sampleSituation(
        TWO_SWITCH_CONFIG,
        [
          '  private1: { heartbeat: private }\n',
          '  private1: { heartbeat: private }\n  private2: { heartbeat: private }\n',
        ],
        ['address: 10.78.0.1/24 }', 'address: 10.78.0.1/24 }\n    private2: { primary: hb1, address: 10.79.0.1/24 }'],
        ['address: 10.78.0.2/24 }', 'address: 10.78.0.2/24 }\n    private2: { primary: hb1, address: 10.79.0.2/24 }'],
      );
      ill.deviations = { ...ill.deviations, nics: { 'alpha.hb0': 'carrier', 'alpha.eth0': 'carrier' } };
      const { findings, cautions } = await runAudit(ill, { double: false, jobs: 1 });
      expect(findings.map(({ cure }) => cure)).toEqual(['Repair alpha.hb0.']);
      expect(cautions).toEqual([
        'These components are down now: alpha.hb0, alpha.eth0. The audit assumes that they stay down. Repair them, then run the audit again.',
      ]);
    },
  );
});

it(
  'an audit reports a currently broken private heartbeat network, whatever the simulations show',
  { tags: 'release' },
  async () => {
    const ill = sampleSituation();
    ill.deviations = { ...ill.deviations, nics: { 'alpha.hb0': 'carrier' }, holders: { web: 'alpha' } };
    const { findings } = await runAudit(ill, { double: false, jobs: 1 });
    expect(findings.map(({ kind, cure }) => [kind, cure])).toEqual([['heartbeat', 'Repair alpha.hb0.']]);
  },
);

it(
  'an audit does not claim that a package survives if it was not running before the fault',
  { tags: 'release' },
  async () => {
    const mail = 'mail: { nodes: [alpha], excludes: [web], resources: [{ address: 10.77.0.110, net: public }] }';
    const at = sampleSituation(TWO_SWITCH_CONFIG, [
      'web: { nodes: [alpha, beta]',
      `${mail}\n  web: { priority: 200, nodes: [alpha]`,
    ]);
    const report = await runAudit(at, { double: false, jobs: 1 });
    expect(report.unjudged).toEqual(['mail']);
    expect(auditText(report, noColors).join('\n')).toMatch(
      /Package mail could not be audited, because it does not run/,
    );
  },
);

describe('audited components', { tags: 'release' }, () => {
  it('an audit fails all VLANs of a physical NIC together', () => {
    const shared = sampleSituation(
      TWO_SWITCH_CONFIG,
      [/hb0/g, 'eth0.20'],
      ['switches: {', 'switches: { hearts: [alpha.eth0.20, beta.eth0.20],'],
    );
    const cards = listComponents(shared).filter(({ kind }) => kind === 'card');
    expect(cards.map(({ name, ways }) => [name, ways[0]])).toEqual([
      ['alpha.eth0', ['drop both alpha.eth0', 'drop both alpha.eth0.20']],
      ['beta.eth0', ['drop both beta.eth0', 'drop both beta.eth0.20']],
    ]);
    expect(collectAuditWarnings(shared, []).join()).toMatch(
      /public and private1 share the physical interface alpha.eth0/,
    );
  });

  it('an audit tests every component except those that are already down', () => {
    const dead = sampleSituation();
    dead.deviations = { ...dead.deviations, lost: ['beta'], nics: { 'alpha.eth1': 'carrier' }, arbiterDead: true };
    const names = listComponents(dead).map(({ kind, name }) => `${kind} ${name}`);
    expect(names).toEqual([
      ...['switch left', 'switch right', 'switch private1', 'trunk left-core', 'trunk right-core'],
      ...['NIC alpha.eth0', 'NIC alpha.hb0', 'node alpha', 'daemon alpha', 'target 10.77.0.254'],
    ]);
  });

  it('a package with a single eligible node stays down when that node fails', async () => {
    const lone = sampleSituation(TWO_SWITCH_CONFIG, ['web: { nodes: [alpha, beta]', 'web: { nodes: [alpha]']);
    const [part] = listComponents(lone).filter(({ kind, name }) => kind === 'node' && name === 'alpha');
    const caseResult = await runAuditCase(lone, { parts: [part!], faults: part!.ways[0]! });
    expect(caseResult.effects).toMatchObject([{ subject: 'web', before: 'alpha', after: null, forGood: true }]);
  });

  it.each([
    ['', '', 'Configure a fence agent that cuts power or storage, or set "onLeaseLoss: reboot" for web.'],
    ['watchdog: { timeout: 3s }\n', 'onLeaseLoss: reboot,', undefined],
  ])(
    'an audit recommends fencing for a package that must never run on two nodes, unless it has a watchdog (%j)',
    async (top, keys, cure) => {
      const at = sampleSituation(top + TWO_SWITCH_CONFIG, [
        /web: \{ (.*?)resources: \[/,
        `web: { exclusive: true, ${keys} $1resources: [{ service: /db }, `,
      ]);
      const part = listComponents(at).find(({ kind, name }) => kind === 'node' && name === 'alpha')!;
      const caseResult = await runAuditCase(at, { parts: [part], faults: part.ways[0]! });
      expect(findSinglePointsOfFailure(at, [caseResult]).find(({ kind }) => kind === 'node')?.cure).toBe(cure);
    },
  );

  it.each([
    ['Add a standby node to the "nodes" list of web.', 'web: { nodes: [alpha]'],
    [
      'Set "failover: configured-node" for web. The current setting prevents automatic failover.',
      'web: { failover: never, nodes: [alpha, beta]',
    ],
    [
      'Increase the capacity of the standby nodes of web, or add another standby node.',
      'web: { weight: 5, nodes: [alpha, beta]',
    ],
  ])('an audit recommends this fix for a package that cannot fail over: %s', async (cure, web) => {
    const capacity = '\n    capacity: 2\n    public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }';
    const narrow = sampleSituation(
      TWO_SWITCH_CONFIG,
      ['web: { nodes: [alpha, beta]', web],
      [/\n {4}public: \{ primary: eth0, standby: \[eth1\], address: 10.77.0.2\/24 \}/, capacity],
    );
    const [part] = listComponents(narrow).filter(({ kind, name }) => kind === 'node' && name === 'alpha');
    const caseResult = await runAuditCase(narrow, { parts: [part!], faults: part!.ways[0]! });
    expect(findSinglePointsOfFailure(narrow, [caseResult]).find(({ kind }) => kind === 'node')?.cure).toBe(cure);
  });

  it('an audit of a single server recommends adding a second node', async () => {
    const lone = sampleSituation(LONE);
    const [part] = listComponents(lone).filter(({ kind }) => kind === 'node');
    const caseResult = await runAuditCase(lone, { parts: [part!], faults: part!.ways[0]! });
    expect(findSinglePointsOfFailure(lone, [caseResult])).toMatchObject([
      { name: 'alpha', cure: expect.stringMatching(/^Add a second node/) as string },
    ]);
  });

  it("an audit of a cluster without packages reports the outages of the nodes' own addresses", async () => {
    const monitor = sampleSituation(TWO_SWITCH_CONFIG, [/^packages:\n.*\n/m, ''], [/^quorum: .*$/m, '']);
    const cut = await runAuditCase(monitor, {
      parts: listComponents(monitor).slice(0, 1),
      faults: ['cut alpha.eth0', 'cut alpha.eth1'],
    });
    expect(cut.effects.find(({ subject }) => subject === '10.77.0.1')).toMatchObject({ forGood: true, after: null });
    expect(cut.effects.find(({ subject }) => subject === '10.77.0.2')).toMatchObject({ forGood: false, ms: 0 });
  });
});

describe('audit warnings', () => {
  const cautions = (...changes: [string | RegExp, string][]): string =>
    collectAuditWarnings(sampleSituation(TWO_SWITCH_CONFIG, ...changes), []).join('\n');

  it('an audit gives no warnings for a consistent configuration', () => {
    expect(cautions()).toBe('');
  });

  it('an audit warns about nodes that are standbys for each other in a cycle', () => {
    const mail = '\n  mail: { nodes: [beta, alpha], resources: [{ address: 10.77.0.110, net: public }] }\n';
    expect(cautions([/\n$/, mail])).toMatch(/standbys for each other \(alpha → beta → alpha\)/);
  });

  it('an audit warns about heartbeat networks that share a switch', () => {
    const lan = 'switches: { lan: [alpha.eth0, beta.eth0, alpha.hb0, beta.hb0] }';
    expect(cautions([/^switches: .*$/m, lan])).toMatch(/heartbeat networks public and private1 share the switch lan/);
  });

  it.each<[string, [string | RegExp, string], RegExp]>([
    ['upDelay', ['heartbeat: public,', 'heartbeat: public, upDelay: 100ms,'], /upDelay \(100ms\) is shorter/],
    ['flapWindow', ['heartbeat: public,', 'heartbeat: public, flapWindow: 4s,'], /flapWindow \(4s\) is not longer/],
    ['startWait', ['quorum: {', 'quorum: { startWait: 1s,'], /startWait \(1s\) is less than twice nodeTimeout/],
    ['movesWindow', ['web: {', 'web: { movesWindow: 5s,'], /movesWindow of package web \(5s\)/],
  ])('an audit warns if %s conflicts with the other timing settings', (_, change, text) => {
    expect(cautions(change)).toMatch(text);
  });
});

it('a direct heartbeat cable is no single point of failure if its loss only reroutes heartbeats', async () => {
  const situation = sampleSituation();
  const part = listComponents(situation).find(({ name }) => name === 'alpha.hb0')!;
  const cut = await runAuditCase(situation, { parts: [part], faults: part.ways[0]! });
  expect(cut.rerouted).not.toEqual([]);
  expect(findSinglePointsOfFailure(situation, [cut])).toEqual([]);
});
