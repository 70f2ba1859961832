import { describe, expect, it } from 'vitest';
import { auditText } from '../../../src/cli/output/audit-text.js';
import { plain } from '../../../src/cli/output/paint.js';
import { audit, type Audit } from '../../../src/drill/foresight/audit.js';
import { cautionsOf } from '../../../src/drill/foresight/caution.js';
import { findingsOf } from '../../../src/drill/foresight/finding.js';
import { partsOf } from '../../../src/drill/foresight/part.js';
import { tryFaults } from '../../../src/drill/foresight/trial.js';
import { sample, situation, TWO_NODES } from './sample.js';

const LONE = `
cluster: lone
key: /etc/baton/cluster.key
nets: { public: {} }
nodes: { alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } } }
switches: { left: [alpha.eth0], right: [alpha.eth1] }
`;

const found = ({ findings }: Audit): string[] => findings.map(({ kind, name }) => `${kind} ${name}`);

describe('an audit', () => {
  it('names exactly the single points that were planted, each with its cure', async () => {
    const report = await audit(sample('single-points'), { double: false, jobs: 1 });
    expect(found(report)).toEqual(['switch lan', 'NIC alpha.eth0', 'heartbeat private1', 'quorum none']);
    expect(report.findings.map(({ cure }) => cure)).toEqual([
      expect.stringMatching(/standby for alpha, beta on another switch/),
      expect.stringMatching(/standby NIC for alpha/),
      expect.stringMatching(/second private net/),
      expect.stringMatching(/an arbiter/),
    ]);
    expect(report.trouble).toEqual([]);
    const off = report.singles.find(({ faults }) => faults[0] === 'power-off alpha')!;
    expect(off.effects).toMatchObject([{ subject: 'web', before: 'alpha', after: 'beta', forGood: false }]);
    const text = auditText(report, plain).join('\n');
    expect(text).toMatch(/Single points of failure: 4\n/);
    expect(text).toMatch(/\npower-off alpha +web +\d+ ms +alpha → beta\n/);
  });

  it('finds none in the cured cluster', async () => {
    const report = await audit(sample('cured'), { double: false, jobs: 1 });
    expect(found(report)).toEqual([]);
    expect(report.cautions).toEqual([]);
    expect(report.trouble).toEqual([]);
    expect(report.tried).toBeGreaterThan(40);
    expect(auditText(report, plain).join('\n')).toMatch(/Single points of failure: none/);
  });

  it('wants targets where each node has a standby on another switch already', async () => {
    const { findings } = await audit(situation(LONE), { double: false, jobs: 1 });
    expect(findings.find(({ kind }) => kind === 'switch')?.cure).toMatch(/^targets on net public/);
  });

  it('says what is down now, and blames no plan for it', async () => {
    const ill = situation(
      TWO_NODES,
      [
        '  private1: { heartbeat: private }\n',
        '  private1: { heartbeat: private }\n  private2: { heartbeat: private }\n',
      ],
      ['address: 10.78.0.1/24 }', 'address: 10.78.0.1/24 }\n    private2: { primary: hb1, address: 10.79.0.1/24 }'],
      ['address: 10.78.0.2/24 }', 'address: 10.78.0.2/24 }\n    private2: { primary: hb1, address: 10.79.0.2/24 }'],
    );
    ill.standing = { ...ill.standing, nics: { 'alpha.hb0': 'carrier', 'alpha.eth0': 'carrier' } };
    const { findings, cautions } = await audit(ill, { double: false, jobs: 1 });
    expect(findings.map(({ cure }) => cure)).toEqual(['repair alpha.hb0']);
    expect(cautions).toEqual(['down now: alpha.hb0, alpha.eth0; repair that first, and ask again']);
  });
});

it('a private net that is broken now leaves the heartbeats to the public one, whatever the trials show', async () => {
  const ill = situation();
  ill.standing = { ...ill.standing, nics: { 'alpha.hb0': 'carrier' }, holders: { web: 'alpha' } };
  const { findings } = await audit(ill, { double: false, jobs: 1 });
  expect(findings.map(({ kind, cure }) => [kind, cure])).toEqual([['heartbeat', 'repair alpha.hb0']]);
});

it('a package that does not run before any fault is not said to survive', async () => {
  const mail = 'mail: { nodes: [alpha], excludes: [web], resources: [{ address: 10.77.0.110, net: public }] }';
  const at = situation(TWO_NODES, ['web: { nodes: [alpha, beta]', `${mail}\n  web: { priority: 200, nodes: [alpha]`]);
  const report = await audit(at, { double: false, jobs: 1 });
  expect(report.unjudged).toEqual(['mail']);
  expect(auditText(report, plain).join('\n')).toMatch(/Not judged: mail does not run/);
}, 120_000);

describe('what fails', () => {
  it('VLANs of one card fail with it', () => {
    const shared = situation(
      TWO_NODES,
      [/hb0/g, 'eth0.20'],
      ['switches: {', 'switches: { hearts: [alpha.eth0.20, beta.eth0.20],'],
    );
    const cards = partsOf(shared).filter(({ kind }) => kind === 'card');
    expect(cards.map(({ name, ways }) => [name, ways[0]])).toEqual([
      ['alpha.eth0', ['drop both alpha.eth0', 'drop both alpha.eth0.20']],
      ['beta.eth0', ['drop both beta.eth0', 'drop both beta.eth0.20']],
    ]);
    expect(cautionsOf(shared, []).join()).toMatch(/public and private1 share the card alpha.eth0/);
  });

  it('is everything but what is dead already', () => {
    const dead = situation();
    dead.standing = { ...dead.standing, lost: ['beta'], nics: { 'alpha.eth1': 'carrier' }, arbiterDead: true };
    const names = partsOf(dead).map(({ kind, name }) => `${kind} ${name}`);
    expect(names).toEqual([
      ...['switch left', 'switch right', 'switch private1', 'trunk left-core', 'trunk right-core'],
      ...['NIC alpha.eth0', 'NIC alpha.hb0', 'node alpha', 'daemon alpha', 'target 10.77.0.254'],
    ]);
  });

  it('a package with one node stays out with it', async () => {
    const lone = situation(TWO_NODES, ['web: { nodes: [alpha, beta]', 'web: { nodes: [alpha]']);
    const [part] = partsOf(lone).filter(({ kind, name }) => kind === 'node' && name === 'alpha');
    const trial = await tryFaults(lone, { parts: [part!], faults: part!.ways[0]! });
    expect(trial.effects).toMatchObject([{ subject: 'web', before: 'alpha', after: null, forGood: true }]);
  });

  it.each([
    ['', '', 'a fence agent that cuts power or storage, or onLeaseLoss: reboot, for web'],
    ['watchdog: { timeout: 3s }\n', 'onLeaseLoss: reboot,', undefined],
  ])('an exclusive package with %j', async (top, keys, cure) => {
    const at = situation(top + TWO_NODES, [
      /web: \{ (.*?)resources: \[/,
      `web: { exclusive: true, ${keys} $1resources: [{ service: /db }, `,
    ]);
    const part = partsOf(at).find(({ kind, name }) => kind === 'node' && name === 'alpha')!;
    const trial = await tryFaults(at, { parts: [part], faults: part.ways[0]! });
    expect(findingsOf(at, [trial]).find(({ kind }) => kind === 'node')?.cure).toBe(cure);
  });

  it.each([
    ['a further backup node for web', 'web: { nodes: [alpha]'],
    [
      'failover: configured-node for web, which by the file leaves its node only by hand',
      'web: { failover: never, nodes: [alpha, beta]',
    ],
    ['more capacity on the backup nodes of web, or a further one', 'web: { weight: 5, nodes: [alpha, beta]'],
  ])('is cured by %s', async (cure, web) => {
    const capacity = '\n    capacity: 2\n    public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }';
    const narrow = situation(
      TWO_NODES,
      ['web: { nodes: [alpha, beta]', web],
      [/\n {4}public: \{ primary: eth0, standby: \[eth1\], address: 10.77.0.2\/24 \}/, capacity],
    );
    const [part] = partsOf(narrow).filter(({ kind, name }) => kind === 'node' && name === 'alpha');
    const trial = await tryFaults(narrow, { parts: [part!], faults: part!.ways[0]! });
    expect(findingsOf(narrow, [trial]).find(({ kind }) => kind === 'node')?.cure).toBe(cure);
  });

  it('the whole service of a lone server goes with it', async () => {
    const lone = situation(LONE);
    const [part] = partsOf(lone).filter(({ kind }) => kind === 'node');
    const trial = await tryFaults(lone, { parts: [part!], faults: part!.ways[0]! });
    expect(findingsOf(lone, [trial])).toMatchObject([
      { name: 'alpha', cure: expect.stringMatching(/^a second server/) as string },
    ]);
  });

  it('of a cluster without packages are the stationary addresses that stay away', async () => {
    const monitor = situation(TWO_NODES, [/^packages:\n.*\n/m, ''], [/^quorum: .*$/m, '']);
    const cut = await tryFaults(monitor, {
      parts: partsOf(monitor).slice(0, 1),
      faults: ['cut alpha.eth0', 'cut alpha.eth1'],
    });
    expect(cut.effects.find(({ subject }) => subject === '10.77.0.1')).toMatchObject({ forGood: true, after: null });
    expect(cut.effects.find(({ subject }) => subject === '10.77.0.2')).toMatchObject({ forGood: false, ms: 0 });
  });
});

describe('cautions', () => {
  const cautions = (...changes: [string | RegExp, string][]): string =>
    cautionsOf(situation(TWO_NODES, ...changes), []).join('\n');

  it('there are none where all goes together', () => {
    expect(cautions()).toBe('');
  });

  it('backup plans that go round', () => {
    const mail = '\n  mail: { nodes: [beta, alpha], resources: [{ address: 10.77.0.110, net: public }] }\n';
    expect(cautions([/\n$/, mail])).toMatch(/go round \(alpha → beta → alpha\)/);
  });

  it('heartbeat nets that share a switch', () => {
    const lan = 'switches: { lan: [alpha.eth0, beta.eth0, alpha.hb0, beta.hb0] }';
    expect(cautions([/^switches: .*$/m, lan])).toMatch(/heartbeat nets public and private1 share switch lan/);
  });

  it.each<[string, [string | RegExp, string], RegExp]>([
    ['upDelay', ['heartbeat: public,', 'heartbeat: public, upDelay: 100ms,'], /upDelay 100ms is shorter/],
    ['flapWindow', ['heartbeat: public,', 'heartbeat: public, flapWindow: 4s,'], /flapWindow 4s is not longer/],
    ['startWait', ['quorum: {', 'quorum: { startWait: 1s,'], /startWait 1s is less than two nodeTimeouts/],
    ['movesWindow', ['web: {', 'web: { movesWindow: 5s,'], /movesWindow 5s/],
  ])('%s that cannot work with the others', (_, change, text) => {
    expect(cautions(change)).toMatch(text);
  });
});
