import { describe, expect, it } from 'vitest';
import { cableAtNic, planCabling, switchPorts } from '../../../drivers/namespaces/wiring.js';
import { scenarioSchema, type Scenario } from '../../../drivers/scenario/scenario.js';

function topology(changes: Record<string, unknown> = {}): Scenario['topology'] {
  return scenarioSchema.shape.topology.parse({
    switches: ['left', 'right'],
    trunks: ['left-right'],
    nodes: { alpha: { eth0: 'left', eth1: 'right' }, beta: { eth0: 'left' } },
    clients: { client: { switch: 'left', addresses: ['10.77.0.254/24'] } },
    ...changes,
  });
}

describe("the lab's wiring plan", () => {
  it('the wiring plan gives each cable end its own switch port and each NIC its own MAC', () => {
    const wiring = planCabling(topology());
    const ends = [...wiring.cables.map((c) => c.port), ...wiring.trunks.flatMap((t) => t.ends)];
    expect(new Set(ends.map((port) => `${port.switch}.${port.name}`)).size).toBe(6);
    expect(new Set(wiring.cables.map((c) => c.mac)).size).toBe(4);
    expect(switchPorts(wiring, 'left')).toHaveLength(4);
    expect(switchPorts(wiring, 'right')).toHaveLength(2);
  });

  it.each(['plain', 'physical'] as const)(
    'with %s NICs, ifindexes are unique within a namespace, and both ends of a cable share one only if the NIC is physical',
    (cards) => {
      const wiring = planCabling(topology({ cards }));
      for (const cable of wiring.cables) expect(cable.ifindex === cable.port.ifindex).toBe(cards === 'physical');
      for (const { ends } of wiring.trunks) expect(ends[0].ifindex).not.toBe(ends[1].ifindex);
      for (const name of wiring.switches) {
        const numbers = switchPorts(wiring, name).map((port) => port.ifindex);
        expect(new Set(numbers).size).toBe(numbers.length);
      }
    },
  );

  it.each([
    [{ trunks: ['left-middle'] }, /trunk left-middle: there is no switch "middle"/],
    [{ nodes: { alpha: { eth0: 'attic' } } }, /alpha.eth0: there is no switch "attic"/],
    [{ nodes: { left: { eth0: 'left' } } }, /"left" is used twice/],
  ])('the wiring plan rejects the invalid topology %j', (changes, message) =>
    expect(() => planCabling(topology(changes))).toThrow(message),
  );

  it('looking up a missing NIC or switch throws an error that names it', () => {
    const wiring = planCabling(topology());
    expect(cableAtNic(wiring, { node: 'beta', nic: 'eth0' }).port.switch).toBe('left');
    expect(() => cableAtNic(wiring, { node: 'beta', nic: 'eth1' })).toThrow('no interface beta.eth1');
    expect(() => switchPorts(wiring, 'attic')).toThrow('no switch "attic"');
  });
});
