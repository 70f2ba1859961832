import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { planCabling } from '../../../drivers/namespaces/wiring.js';
import { parseRoute } from '../../../drivers/route-text.js';
import { parseFault, type Fault } from '../../../drivers/scenario/scenario.js';
import { withinMsOf } from '../../../drivers/scenario/scenario.js';
import { listScenarios, loadScenario, scenarioPath } from '../../../src/simulation/load.js';

const names = listScenarios();
const scenarios = names.map(loadScenario);

function faultsOf(scenario: (typeof scenarios)[number]): Fault[] {
  return [...scenario.before, ...scenario.steps.flatMap((step) => [step.fault ?? [], step.heal ?? []].flat())].map(
    parseFault,
  );
}

/** Returns the NICs that a scenario names in its expectations. */
function nicsNamed(scenario: (typeof scenarios)[number]): string[] {
  return scenario.steps.flatMap(({ expect: e }) => [
    ...Object.values(e?.carried ?? {}),
    ...Object.keys(e?.health ?? {}),
  ]);
}

describe('the scenarios that ship with baton', () => {
  it('every scenario file starts with a diagram of its topology', () => {
    for (const name of names) expect(readFileSync(scenarioPath(name), 'utf8'), name).toMatch(/^#[^]*[─│][^]*\ntitle: /);
  });

  it('every fault type of the scenario language is used by at least one scenario', () => {
    const dealt = new Set(scenarios.flatMap(faultsOf).map((fault) => fault.fault));
    const known = /known: (.*)$/.exec(unknownFault())![1]!.split(', ');
    expect([...dealt].sort()).toEqual(known.sort());
  });

  it.each(scenarios.map((scenario) => [scenario.name, scenario] as const))(
    'the steps of scenario %s are consistent with its topology and duration',
    (_name, scenario) => {
      const { topology } = scenario;
      const wiring = planCabling(topology);
      const lags = [...Object.entries(topology.lags), ...Object.entries(topology.vlans ?? {})].flatMap(([node, own]) =>
        Object.keys(own).map((lag) => `${node}.${lag}`),
      );
      const nics = [...wiring.cables.map((cable) => `${cable.owner}.${cable.nic}`), ...lags];
      for (const nic of nicsNamed(scenario)) expect(nics).toContain(nic);
      for (const fault of faultsOf(scenario)) {
        if ('at' in fault && fault.at) expect(nics).toContain(`${fault.at.node}.${fault.at.nic}`);
      }
      for (const line of Object.values(topology.routes).flat()) {
        expect(parseRoute(line).nic).toMatch(/^(eth|bond|team)/);
      }
      for (const { at, expect: expected } of scenario.steps) {
        expect(at + (expected ? withinMsOf(expected) : 0)).toBeLessThanOrEqual(scenario.until);
      }
      const probed = Object.values(topology.clients).flatMap((client) => client.probes);
      const asked = [
        ...Object.keys(scenario.always.outage),
        ...scenario.steps.flatMap((step) => step.expect?.answers ?? []),
      ];
      for (const address of asked) expect(probed).toContain(address);
      const healed = scenario.steps.flatMap((step) => step.heal ?? []);
      const inflicted = [...scenario.before, ...scenario.steps.flatMap((step) => step.fault ?? [])];
      for (const fault of healed) expect(inflicted).toContain(fault);
    },
  );
});

function unknownFault(): string {
  try {
    parseFault('no-such-fault');
  } catch (error) {
    return (error as Error).message;
  }
  return '';
}
