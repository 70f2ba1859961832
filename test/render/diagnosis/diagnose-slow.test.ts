/** Tests the diagnosis on simulated clusters. advice-kernel.test.ts repeats the outages with real daemons. */

import { expect, test } from 'vitest';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { checkText, problemsText } from '../../../src/cli/output/problem-text.js';
import { describeAlarms } from '../../../src/render/alarm/describe.js';
import { diagnose, factsOf, type Problem } from '../../../src/render/diagnosis/diagnose.js';
import { noColors } from '../../../src/render/text/colors.js';
import { numberedPackageConfig } from '../../companion/console/network.js';
import { startLab } from '../../kit/simulator.js';
import {
  ADDRESS,
  expectAdvice,
  firstCommand,
  NODES,
  OUTAGES,
  outageScenario,
  takeSteps,
  WITH_PROGRAM,
} from './outages.js';

async function labAfter(steps: string[], web?: object, others?: object): Promise<SimulatorLab> {
  const lab = await startLab(outageScenario(web, others));
  await takeSteps(lab, ['wait 4', ...steps, 'wait 6']);
  return lab;
}

async function problemsOn(lab: SimulatorLab, node: string): Promise<Problem[]> {
  return diagnose((await lab.status(node))!);
}

async function isServed(lab: SimulatorLab): Promise<boolean> {
  const before = lab.probes()[0]!.answered;
  await takeSteps(lab, ['wait 0.2']);
  return lab.probes()[0]!.answered > before;
}

test.each(OUTAGES)('there is one problem, whose fix works, if $title', async (outage) => {
  const { steps, web, on = 'beta', repair } = outage;
  const lab = await labAfter(steps, web);
  const problems = await problemsOn(lab, on);
  const output = problemsText(problems, noColors).join('\n');
  expectAdvice(output, outage);
  expect(problems, output).toHaveLength(1);
  await takeSteps(lab, repair);
  expect(await isServed(lab)).toBe(false);
  // The simulator runs only baton's own commands.
  if (!outage.command?.startsWith('baton ')) return;
  const { command, node = on } = firstCommand(output);
  await takeSteps(lab, [...command.split(' && ').map((it) => it.replace('baton', `${node}:`)), 'wait 3']);
  expect(await isServed(lab)).toBe(true);
});

test.each([
  [['cut alpha.eth0', 'cut alpha.eth1'], '2 interfaces on alpha are down'],
  [['cut alpha.eth0', 'cut alpha.hb0'], '2 interfaces on alpha are down'],
  [['beta: node lock beta'], 'Node beta is locked'],
])('every node folds the consequences of %j under one warning', async (steps, title) => {
  const lab = await labAfter(steps);
  for (const node of NODES) {
    const problems = await problemsOn(lab, node);
    expect(problems).toMatchObject([{ severity: 'warning', title }]);
    expect(problems[0]!.related).not.toEqual([]);
  }
});

async function kindsByKey(lab: SimulatorLab, node: string): Promise<Record<string, string>> {
  const facts = (await problemsOn(lab, node)).flatMap(factsOf).filter(({ scope }) => scope === 'cluster');
  return Object.fromEntries(facts.map(({ key, kind }) => [key, kind]));
}

test('every node gives a problem of the cluster the same key, which stays when the problem grows', async () => {
  const lab = await labAfter(['cut beta.eth1']);
  for (const node of NODES) expect(await kindsByKey(lab, node)).toEqual({ 'nic beta eth1': 'nic-down' });
  await takeSteps(lab, ['cut beta.eth0', 'wait 6']);
  for (const node of NODES) {
    expect(await kindsByKey(lab, node)).toEqual({
      'nic beta eth0': 'nic-down',
      'nic beta eth1': 'nic-down',
      'no-standby web': 'no-standby',
    });
  }
});

test('a node keeps its key when its kind of problem changes', async () => {
  const lab = await labAfter(['stop gamma']);
  expect(await problemsOn(lab, 'alpha')).toMatchObject([{ key: 'node gamma', kind: 'node-stopped' }]);
  await lab.startDaemon('gamma');
  await takeSteps(lab, ['wait 4', 'power-off gamma', 'wait 4']);
  expect(await problemsOn(lab, 'alpha')).toMatchObject([{ key: 'node gamma', kind: 'node-lost' }]);
});

test.each([
  ['beta: node halt beta', true],
  ['beta: node lock beta', true],
  ['beta: package halt web', true],
  ['beta: cluster halt --keep-packages', true],
  ['stop beta', true],
  ['power-off beta', false],
])('after "%s", every problem has isOrdered: %s', async (step, isOrdered) => {
  const facts = (await problemsOn(await labAfter([step]), 'alpha')).flatMap(factsOf);
  expect(facts).not.toEqual([]);
  expect(facts.filter((fact) => fact.isOrdered !== isOrdered)).toEqual([]);
});

test('`status --check` states an outage once, and lists its other alarms', async () => {
  const problems = await problemsOn(await labAfter(OUTAGES[0]!.steps), 'beta');
  expect(problems[0]!.related.map(({ kind }) => kind)).toContain('package-down');
  const output = checkText(problems).join('\n');
  expect(output.match(/ is down: /gi)).toHaveLength(1);
  expect(output).toContain('[node-lost, ');
});

test('independent faults are not folded', async () => {
  const problems = await problemsOn(await labAfter(['cut alpha.eth1', 'power-off gamma']), 'alpha');
  expect(problems.map(({ title }) => title)).toEqual(['Node gamma is offline', 'Interface eth1 on alpha is down']);
});

test('no move is suggested while the health check fails on every node', async () => {
  const lab = await labAfter(['service-off beta web', 'service-off alpha web', 'wait 4'], { checks: [{ tcp: 80 }] });
  const [problem] = await problemsOn(lab, 'beta');
  expect(problem!.text).toMatch(/DOWN: .*tcp 80 fails on alpha.*beta/);
  expect(problem!.fix).toBeUndefined();
});

test('the advice for a failing systemd unit names the unit, even if the program has its own name', async () => {
  const resources = [{ systemd: 'nginx.service', name: 'front' }, { systemd: 'php-fpm.service' }, ADDRESS];
  const steps = ['program-fail beta web start 2', 'program-fail alpha web start 2', 'beta: package move web'];
  const [problem] = await problemsOn(await labAfter(steps, { exclusive: false, resources }), 'beta');
  expect(problem!.action).toContain('`journalctl -u nginx.service -u php-fpm.service`');
});

test('a stopped package is started on a node that passes its health check', async () => {
  const steps = ['beta: package halt web', 'beta: node halt beta', 'service-off alpha web', 'wait 4'];
  const [problem] = await problemsOn(await labAfter(steps, { checks: [{ tcp: 80 }] }), 'beta');
  expect(problem!.fix?.command).toBe('baton node run beta && baton package start web --to beta');
});

test('a halted standby is returned to service only if its replica is up to date', async () => {
  const [problem] = await problemsOn(await labAfter(['beta: node halt beta'], WITH_PROGRAM), 'beta');
  expect(problem!.fix?.condition).toMatch(/ and any replicated data \(such as DRBD\) on beta is up to date$/);
});

test.each(['lock', 'halt'])(
  'the offline node is named before the %s of a node that is preferred to it',
  async (verb) => {
    const lab = await labAfter(
      ['alpha: package move web', `alpha: node ${verb} alpha`, 'power-off beta'],
      WITH_PROGRAM,
    );
    const [problem] = await problemsOn(lab, 'alpha');
    expect(problem!.text).toContain('DOWN: beta is offline');
    const advice = /^First try to bring beta back online\..* if that reason no longer applies/;
    expect(problem!.fix?.condition).toMatch(advice);
    expect(describeAlarms((await lab.status('alpha'))!).find(({ subject }) => subject === 'web')?.action).toMatch(
      advice,
    );
  },
);

test('a service that fails its weighted check on both nodes is restarted instead of moved', async () => {
  const web = { nodePriorities: { alpha: 101, beta: 100 }, checks: [{ process: 'haproxy', weight: 2 }] };
  const lab = await labAfter(['service-off beta web', 'service-off alpha web', 'wait 4'], web);
  const [problem] = await problemsOn(lab, 'beta');
  expect(problem!.fix).toMatchObject({ command: 'systemctl restart haproxy' });
});

test('stopped daemons are started, and never declared powered off', async () => {
  const [problem] = await problemsOn(await labAfter(['stop gamma', 'wait 2', 'stop alpha']), 'beta');
  expect(problem!.fix).toEqual({ command: 'systemctl start batond', node: 'alpha' });
});

test('many packages and their dependents fold under one cause, and the alarm gives the same command', async () => {
  const numbered = (i: number): object => numberedPackageConfig(['alpha', 'beta'], i);
  const many = Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`p${i}`, numbered(i + 2)]));
  const lab = await labAfter(OUTAGES[0]!.steps, {}, { app: { ...numbered(1), dependsOn: ['web'] }, ...many });
  expect(await problemsOn(lab, 'beta')).toMatchObject([{ fix: { command: 'baton node run beta' } }]);
  const alarm = describeAlarms((await lab.status('beta'))!).find(({ subject }) => subject === 'web');
  expect(alarm?.action).toContain('`baton node run beta`');
});

test('a disabled package that a required check has stopped is an outage', async () => {
  const web = { checks: [{ http: 'http://127.0.0.1:8080/', required: true }] };
  const lab = await labAfter(['beta: package disable web', 'service-off alpha web'], web);
  expect(await isServed(lab)).toBe(false);
  expect(await problemsOn(lab, 'beta')).toMatchObject([{ severity: 'critical' }]);
});
