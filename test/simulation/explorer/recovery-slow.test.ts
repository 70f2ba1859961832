/** Tests the end of a generated scenario, where simulated operators repair what only an operator can. */

import { describe, expect, it } from 'vitest';
import type { Injection } from '../../../src/simulation/explorer/injection.js';
import {
  MANUAL_RECOVERY_AT_MS,
  finishKeyRotationSteps,
  primaryNicFailbackCommands,
} from '../../../src/simulation/explorer/recovery.js';
import { generateSchedule, type InjectionSchedule } from '../../../src/simulation/explorer/schedule.js';
import { generateCluster, type GeneratedCluster } from '../../../src/simulation/explorer/topology.js';

interface Net {
  mac?: string;
  autoSwitchBack?: boolean;
}

/** Returns a generated cluster whose public network has the given settings for `mac: follow` and automatic failback. */
function generateClusterWith(follows: boolean, goesHome = true): GeneratedCluster {
  for (let seed = 0; ; seed++) {
    const generated = generateCluster(seed);
    const { nets } = generated.scenario.cluster as { nets: Record<string, Net> };
    const { mac, autoSwitchBack = true } = nets['public'] ?? {};
    if (generated.nodes.length > 1 && (mac === 'follow') === follows && autoSwitchBack === goesHome) return generated;
  }
}

function scheduleOf(generated: GeneratedCluster, injections: Injection[]): InjectionSchedule {
  return { ...generateSchedule(1, generated), injections };
}

describe('L3: operators undo a manual interface switch, because a MAC that could not follow it raises an alarm until then', () => {
  const switched: Injection = { at: 3000, do: 'ask', node: 'alpha', request: { ask: 'link-switch', net: 'public' } };

  it("after a manual interface switch, the simulation's recovery phase switches each surviving node back to its primary NIC (seed 21012)", () => {
    const generated = generateClusterWith(true);
    const commands = primaryNicFailbackCommands(scheduleOf(generated, [switched]), generated, ['beta']);
    expect(commands.length).toBeGreaterThan(0);
    for (const { node, command } of commands) {
      expect(`${node}: ${command}`).toBe('beta: link switch --net public --to eth0');
    }
  });

  it("without automatic failback, the simulation's recovery phase switches every node back to its primary NIC by command (seed 111057)", () => {
    const generated = generateClusterWith(true, false);
    const commands = primaryNicFailbackCommands(scheduleOf(generated, []), generated, generated.nodes);
    expect(new Set(commands.map(({ node }) => node))).toEqual(new Set(generated.nodes));
  });

  it("the simulation's recovery phase switches no node back to its primary NIC if no operator switched NICs or the MAC does not move with the addresses", () => {
    const generated = generateClusterWith(true);
    expect(primaryNicFailbackCommands(scheduleOf(generated, []), generated, generated.nodes)).toEqual([]);
    const plain = generateClusterWith(false);
    expect(primaryNicFailbackCommands(scheduleOf(plain, [switched]), plain, plain.nodes)).toEqual([]);
  });
});

it('L3: the old key is removed only after the new key was copied to nodes that were off for a long time (seed 202999)', () => {
  const generated = generateClusterWith(false);
  const rotated: Injection = { at: 3000, do: 'command', node: generated.nodes[0]!, command: 'keygen --rotate' };
  const ending = finishKeyRotationSteps(scheduleOf(generated, [rotated]), generated);
  const finish = ending.find(({ command }) => command?.includes('--finish'))!.after;
  for (const name of generated.nodes.slice(1)) {
    const copied = ending
      .filter(({ fault }) => fault === `copy-key ${generated.nodes[0]!} ${name}`)
      .map(({ after }) => after);
    expect(copied.some((at) => at > MANUAL_RECOVERY_AT_MS && at < finish)).toBe(true);
    expect(copied.some((at) => at > finish)).toBe(true);
  }
  expect(finishKeyRotationSteps(scheduleOf(generated, []), generated)).toEqual([]);
});
