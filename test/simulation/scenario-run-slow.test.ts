import { describe, expect, it } from 'vitest';
import { SimulatorLab } from '../../drivers/simulator/lab.js';
import { scenarioVerdictText } from '../../src/cli/output/scenario-text.js';
import { colorizerFor } from '../../src/render/text/colors.js';
import { openScenarioBackend } from '../../src/simulation/labs.js';
import { loadScenario, parseScenario } from '../../src/simulation/load.js';
import type { TimelineLine } from '../../src/simulation/report.js';
import { runScenario } from '../../src/simulation/scenario-run.js';

const scenarioText = (steps: string, always = ''): string => `
title: a cable
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes: { alpha: { eth0: left, eth1: right }, beta: { eth0: left, eth1: right } }
  clients: { client: { switch: left, addresses: [10.77.0.254/24], probes: [10.77.0.1] } }
cluster:
  nets: { public: { heartbeat: public } }
  nodes:
    alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 } }
  quorum: none
steps:
${steps}
until: 4s
${always}
`;

const play = (steps: string, always?: string) =>
  runScenario(parseScenario(scenarioText(steps, always), 'x.yaml'), new SimulatorLab());

describe('a scenario run', () => {
  it('a scenario run reports the outage between each step and the next', async () => {
    const report = await play(`
  - { at: 1s, fault: drop both alpha.eth0, expect: { carried: { 10.77.0.1: alpha.eth1 }, answers: [10.77.0.1] } }
  - { at: 3s, do: 'alpha: link lock eth0 --reason worn' }`);
    expect(report.failures).toEqual([]);
    expect(report.acts.map(({ label }) => label)).toEqual([
      'drop both alpha.eth0',
      'alpha: link lock eth0 --reason worn',
    ]);
    expect(report.acts[0]!.felt[0]).toMatchObject({ client: 'client', address: '10.77.0.1' });
    expect(report.acts[0]!.felt[0]!.longestMs).toBeGreaterThan(100);
    expect(report.acts[1]!.felt[0]!.longestMs).toBe(0);
    const text = scenarioVerdictText(report, colorizerFor({ isTTY: false })).join('\n');
    expect(text).toMatch(/drop both alpha\.eth0 +\d+\.\d ms\n/);
  });

  it.each([
    [
      'an address on another NIC',
      `  - { at: 1s, expect: { within: 200ms, carried: { 10.77.0.1: alpha.eth1 } } }`,
      /10\.77\.0\.1 is on eth0 of alpha, expected only on eth1/,
    ],
    [
      'an unexpected NIC health',
      `  - { at: 1s, expect: { within: 200ms, health: { alpha.eth0: down } } }`,
      /alpha\.eth0 is up, expected down/,
    ],
    [
      'a missing event',
      `  - { at: 1s, expect: { within: 200ms, events: { 'alpha switch-done': 1 } } }`,
      /alpha logged the event switch-done 0 times, expected 1/,
    ],
    [
      'a missing alarm',
      `  - { at: 1s, expect: { within: 200ms, alarms: { alpha: [cabling] } } }`,
      /alpha did not raise the expected alarm cabling/,
    ],
    [
      'an unreachable address',
      `  - { at: 1s, fault: client-off client, expect: { within: 300ms, answers: [10.77.0.1] } }`,
      /client cannot reach 10\.77\.0\.1/,
    ],
    [
      'a condition that held only part of the time',
      `  - { at: 1s, fault: cut alpha.eth0, expect: { within: 1s, throughout: true, health: { alpha.eth0: up } } }`,
      /alpha\.eth0 is down carrier, expected up/,
    ],
    ['a command that fails', `  - { at: 1s, do: 'alpha: link switch --net nowhere' }`, /exit code was 1, expected 0/],
  ])('a scenario run fails with a clear message for %s', async (_, steps, message) => {
    const report = await play(steps);
    expect(report.verdict).toBe('failed');
    expect(report.failures.join('\n')).toMatch(message);
  });

  it('a scenario expectation that must hold throughout a period is evaluated before the next fault is injected, even if it started late', async () => {
    const steps = `
  - { at: 1s, expect: { within: 1s, throughout: true, carried: { 10.77.0.1: alpha.eth0 } } }
  - { at: 2s, fault: rename alpha.eth0 wan0 }`;
    const lab = new SimulatorLab();
    const runUntil = lab.runUntil.bind(lab);
    lab.runUntil = (at) => runUntil(at === 1000 ? at + 25 : at);
    const report = await runScenario(parseScenario(scenarioText(steps), 'x.yaml'), lab);
    expect(report.failures).toEqual([]);
  });

  it('a scenario run fails for an outage above its limit and for an unexpected interface failover', async () => {
    const report = await play(
      `  - { at: 1s, fault: drop both alpha.eth0 }`,
      `always: { still: true, outage: { 10.77.0.1: 50ms } }`,
    );
    expect(report.failures.join('\n')).toMatch(
      /client could not reach 10\.77\.0\.1 for \d+\.\d ms, which exceeds the limit of 50 ms/,
    );
    expect(report.failures.join('\n')).toMatch(/expected no interface failover, but counted 1/);
  });

  it("a scenario's seed determines its simulator trace", async () => {
    const traceOf = async (seed: number): Promise<string> => {
      const scenario = parseScenario(
        scenarioText(`  - { at: 1s, fault: cut alpha.eth0 }`, `world: { seed: ${seed} }`),
        'x.yaml',
      );
      const lab = await openScenarioBackend('simulator', scenario);
      if (!(lab instanceof SimulatorLab)) throw new Error('no simulator');
      await runScenario(scenario, lab);
      return lab.trace();
    };
    expect(await traceOf(7)).toBe(await traceOf(7));
    expect(await traceOf(8)).not.toBe(await traceOf(7));
  });

  it('a scenario run that expects no move fails if another node answers for an address', async () => {
    const scenario = loadScenario('node-off');
    scenario.always.unmoved = true;
    const report = await runScenario(scenario, new SimulatorLab());
    expect(report.failures.join('\n')).toMatch(/10\.77\.0\.100 moved: alpha, then beta answered for it/);
  });

  it('an aborted scenario run stops early', async () => {
    const ending = new AbortController();
    const lines: TimelineLine[] = [];
    const scenario = parseScenario(scenarioText(`  - { at: 1s, fault: cut alpha.eth0 }`), 'x.yaml');
    const onLine = (line: TimelineLine): void => {
      lines.push(line);
      if (line.what === 'fault') ending.abort();
    };
    await runScenario(scenario, new SimulatorLab(), { onLine, signal: ending.signal }).catch(() => undefined);
    expect(lines.some((line) => line.at > 2000)).toBe(false);
  });
});
