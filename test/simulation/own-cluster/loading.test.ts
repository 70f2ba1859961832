import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { kernelLabUnavailableReason } from '../../../drivers/namespaces/prerequisites.js';
import { parsedCluster } from '../../../drivers/scenario/parsed-cluster.js';
import { hasStandInRule, withStandIns } from '../../../drivers/scenario/stand-ins.js';
import { scenarioRunsToJunit } from '../../../src/cli/output/scenario-junit.js';
import { parseScenario } from '../../../src/simulation/load.js';
import { renderScenarioReport } from '../../../src/simulation/pages/scenario-page.js';
import { skippedReport } from '../../../src/simulation/report.js';
import { DIRECT_CABLE, PAIR, powerLossIn, SAMPLES, scenarioFor } from './fixture.js';
import { getNamedConfig } from '../../../drivers/scenario/floating.js';

test('a mistake in the named file is reported with its line in that file', () => {
  expect(() => scenarioFor(PAIR.replace('[lb-01, lb-02]', '[lb-01, lb-03]'))).toThrow(/cluster\.yaml:12:\d+.*lb-03/);
});

test('a missing file is reported at the line that names it', () => {
  expect(() => parseScenario('title: t\ncluster: ./none.yaml\nsteps: []\nuntil: 1s', 'x.yaml')).toThrow(
    /^x\.yaml:2:1: cluster: cannot read .* none\.yaml/,
  );
});

test('a direct cable has only two ends', () => {
  expect(() => scenarioFor(PAIR, DIRECT_CABLE.replace('cables: [sync]', 'cables: [rack-2]'))).toThrow(/two interfaces/);
});

test('the table of stand-ins decides about every configuration key', () => {
  const { keys } = JSON.parse(readFileSync('packaging/key-versions.json', 'utf8')) as { keys: object };
  const paths = Object.keys(keys).map((key) => key.replace('KIND', 'exec').replace(/\.[A-Z]{2,}|\[\]/g, '.*'));
  expect(paths.filter((path) => !hasStandInRule(path))).toEqual([]);
});

test.each([
  ['{ script: /bin/reboot }', 'script'],
  ['{ log: { pipe: /bin/reboot } }', 'log.pipe'],
  ['{ watchdog: { device: /dev/watchdog } }', 'watchdog'],
  ['{ fenceAgents: [{ command: [/lab/../bin/reboot] }] }', 'fenceAgents.0.command'],
])('the kernel lab skips a scenario with %s', (keys, path) => {
  const scenario = scenarioFor(PAIR, `later: ${keys}\nsteps: []\nuntil: 1s`);
  expect(kernelLabUnavailableReason(scenario)).toContain(`no stand-in for ${path}.`);
});

test.each(SAMPLES)('with its stand-ins, %s is valid and has no path of the host', (sample) => {
  const given = powerLossIn(sample);
  const { cluster } = withStandIns(given).scenario;
  expect(JSON.stringify(cluster)).not.toMatch(/"\/(?!lab\/)/);
  const exclusive = (file: typeof cluster) => parsedCluster(file)!.packages.map((pkg) => pkg.exclusive);
  expect(exclusive(cluster)).toEqual(exclusive(given.cluster));
});

test('every report lists the stand-ins and the assumptions', () => {
  const report = skippedReport(
    scenarioFor(`${PAIR}      - systemd: nginx.service\n    exclusive: false\n`),
    'kernel',
    '',
  );
  for (const text of [JSON.stringify(report), scenarioRunsToJunit([report]), renderScenarioReport(report)]) {
    expect(text).toContain('packages.vip.resources.1.systemd is replaced');
    expect(text).toContain('the host client (10.77.0.250/24)');
  }
});

const stepWith = (command: string) => `steps: [{ at: 1s, do: "lb-01: ${command}" }]\nuntil: 2s`;

test.each(['apply ./next.yaml', 'apply --cold --confirm 5s ./next.yaml', 'plan ./next.yaml'])(
  'the file of "%s" passes through the stand-ins',
  (command) => {
    const next = `${PAIR}    checks: [{ command: /bin/check }]\n    hooks: [{ on: active, command: /bin/hook }]\n`;
    const { scenario, replaced } = withStandIns(scenarioFor(`${PAIR}port: 7000\n`, stepWith(command), next));
    expect([...replaced.keys()]).toEqual(['packages.vip.checks.0.command', 'packages.vip.hooks']);
    expect(JSON.stringify(getNamedConfig(scenario, './next.yaml'))).not.toMatch(/\/bin|7000/);
  },
);

test.each([
  'apply --config ./next.yaml',
  'apply --reload --config=./next.yaml',
  'apply -- ./next.yaml',
  '--json apply ./next.yaml',
  'apply ./missing.yaml',
  'check ./next.yaml',
  'daemon --config ./next.yaml',
  'notify test --config ./next.yaml',
  'scenario:run ./next.yaml --on kernel',
])('the step "%s" is refused before the start', (command) => {
  expect(() => scenarioFor(PAIR, stepWith(command))).toThrow(/own\.yaml:3:\d+: steps\.0\.do: .*configuration file/);
});

test('a scenario with an inline configuration applies only its own files', () => {
  const inline = (command: string) =>
    parseScenario(
      `title: t\ntopology: { switches: [a], nodes: {} }\ncluster: {}\nfiles: { more: {} }\n${stepWith(command)}`,
      't.yaml',
    );
  expect(inline('apply more').files).toEqual({ more: {} });
  expect(() => inline('apply /etc/baton/cluster.yaml')).toThrow(/Define it under "files"/);
});
