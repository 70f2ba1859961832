import { describe, expect, it } from 'vitest';
import type { Action } from '../../../../src/core/action.js';
import { logPortChanges } from '../../../../src/core/health/interfaces/lag-port.js';
import type { NicState } from '../../../../src/core/health/interfaces/nic-state.js';
import type { HealthState } from '../../../../src/core/health/state.js';
import type { LagPort } from '../../../../src/core/input.js';

const port = (nic: string, state: LagPort['state']): LagPort => ({ nic, state });

function follow(...observations: (LagPort[] | undefined)[]): string[] {
  const state = { decisions: [] } as unknown as HealthState;
  const nic = { nic: 'bond0', net: 'public', ports: null } as NicState;
  const out: Action[] = [];
  for (const observed of observations) logPortChanges(state, nic, observed, 1000, out);
  return out.map((action) =>
    action.kind === 'journal' ? `${action.entry.cause} ${action.entry.from} → ${action.entry.to}` : action.kind,
  );
}

describe('events for bond ports', () => {
  it('no event is logged when bond ports are first observed, or for a NIC without ports', () => {
    expect(follow([port('eth0', 'active'), port('eth1', 'backup')])).toEqual([]);
    expect(follow(undefined, undefined)).toEqual([]);
  });

  it('one event is logged for each bond port whose state changes', () => {
    const [before, after] = [
      [port('eth0', 'active'), port('eth1', 'backup')],
      [port('eth0', 'down'), port('eth1', 'active')],
    ];
    expect(follow(before, after, after)).toEqual(['eth0 active → down', 'eth1 backup → active']);
  });

  it('an event is logged when a port leaves or joins a bond', () => {
    expect(follow([port('eth0', 'active')], [port('eth1', 'active')])).toEqual([
      'eth0 active → gone',
      'eth1 gone → active',
    ]);
  });

  it('no port event is logged when a bond is removed and recreated with different port states', () => {
    expect(follow([port('eth0', 'active')], undefined, [port('eth0', 'down')])).toEqual([]);
  });
});
