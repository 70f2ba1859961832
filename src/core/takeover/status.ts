/** What `status` says of this stage: which NIC has the addresses of each net, what lies on each NIC, and the gate. */
import { nicNames } from '../health/place.js';
import type { Ms } from '../input.js';
import type { Alarm, Decision, NetStatus, NicStatus, NodeStatus, ProgramStatus } from '../status.js';
import type { World } from '../world.js';
import { carriedOn } from './floating/floating.js';
import { gateStatus } from './floating/gate-order.js';
import { addressKey } from './identity.js';
import { nicsOf } from './own-nets.js';
import { programsStatus } from './program/status.js';
import type { TakeoverState } from './state.js';

type MovedNic = Pick<NicStatus, 'carrying' | 'locked' | 'macs'>;

export interface TakeoverStatus {
  alarms: Alarm[];
  decisions: Decision[];
  nics: Record<string, MovedNic>;
  nets: Record<string, Pick<NetStatus, 'carrier' | 'switching' | 'switches'>>;
  dropped: Record<string, number>;
  gate: NodeStatus['gate'];
  programs: Record<string, ProgramStatus[]>;
}

export function status(world: World, state: TakeoverState, now: Ms): TakeoverStatus {
  return {
    alarms: Object.values(state.alarms),
    decisions: state.decisions,
    nics: Object.fromEntries(nicNames(world.self).map((nic) => [nic, nicStatus(world, state, nic)])),
    nets: Object.fromEntries(
      Object.values(state.nets).map(({ net, active, change, switches }) => [
        net,
        { carrier: active, switching: change?.kind === 'switch', switches },
      ]),
    ),
    dropped: { ...state.dropped, ...state.announcer.dropped },
    programs: programsStatus(world, state.programs, now),
    gate: gateStatus({ world, state }, now),
  };
}

function nicStatus(world: World, state: TakeoverState, nic: string): MovedNic {
  const nets = world.self.nets.filter((own) => nicsOf(own).includes(nic));
  const keys = new Set(nets.flatMap((own) => state.nets[own.net]?.portfolio.addresses.map(addressKey) ?? []));
  const there = world.host[nic]?.addresses.filter((address) => keys.has(addressKey(address))) ?? [];
  const own = there.map(({ local, prefixLength }) => `${local}/${prefixLength}`);
  const floating = carriedOn(
    { world },
    nic,
    nets.map(({ net }) => net),
  );
  const carrying = [...own, ...floating];
  const locked = state.locks[nic];
  const macs = macsOn(world, state, nic);
  return { carrying, ...(locked && { locked }), ...(macs.length > 0 && { macs }) };
}

/** MACs that travel, as far as they are on this NIC or belong there. */
function macsOn(world: World, state: TakeoverState, nic: string): NonNullable<NicStatus['macs']> {
  const tests = Object.values(state.floating.macTests.own).filter((test) => test.nic === nic);
  const floating = tests
    .filter(({ of }) => of === 'floating')
    .map(({ mac, use }) => ({ mac, of: 'floating', use }) as const);
  const seen = world.host[nic];
  const nets = Object.entries(state.nets).filter(([, net]) => nic in net.macs && net.macs[nic]?.mac !== seen?.mac);
  const moved = nets.flatMap(([name]) => (seen ? ({ mac: seen.mac, of: 'net', net: name, use: 'mac' } as const) : []));
  return [...floating, ...moved];
}
