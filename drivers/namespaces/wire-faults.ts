/**
 * Injects faults into cables, ports, trunks and switches. Each injection returns a function that undoes it. Links are
 * cut and frames are dropped at the switch's end, so nothing changes in the node's own namespace.
 */

import { PING_BURST, SMALL_FRAME_MAX_BYTES } from '../scenario/fault.js';
import { splitTrunkNameIntoSwitches } from '../scenario/scenario-layout.js';
import type { Fault, LossFault } from '../scenario/scenario.js';
import { runIpBatch, loadNftRules } from './shell.js';
import type { NamespaceResolver } from './topology.js';
import {
  CLIENT_NIC,
  cableAtNic,
  hostCables,
  switchPorts,
  type Cable,
  type SwitchPort,
  type CablingPlan,
} from './wiring.js';

export type UndoFault = () => Promise<void>;

export type WireFault = Extract<
  Fault,
  {
    fault:
      | 'cut'
      | 'drop'
      | 'bind-port'
      | 'small-frames'
      | 'drop-multicast'
      | 'bad-checksums'
      | 'loss'
      | 'trunk'
      | 'switch-off'
      | 'switch-mute'
      | 'flap'
      | 'client-off'
      | 'limit-pings'
      | 'block'
      | 'split';
  }
>;

export interface LabNetwork {
  wiring: CablingPlan;
  /** For each port, such as `left/p0`, the number of faults that keep it down. A missing entry means zero. */
  held: Map<string, number>;
  namespaceOf: NamespaceResolver;
  /** The name of the client host that runs the arbiter. */
  arbiter?: string;
  /** Aborting this signal stops the lab's background tasks. */
  signal: AbortSignal;
  /** Receives errors from background tasks, which mean that the scenario did not get the conditions that it asked for. */
  onFailure: (error: Error) => void;
}

/** `ingress` filters frames from the cable into the switch, and `egress` filters frames from the switch into the cable. */
type Hook = 'ingress' | 'egress';

interface Filter {
  port: SwitchPort;
  hooks: readonly Hook[];
  /** An nft rule that ends in `drop`, optionally preceded by a condition. */
  rule: string;
}

const BOTH: readonly Hook[] = ['ingress', 'egress'];

/** The hooks of a switch port for each direction, which is named as the other end of the cable sees it. */
const HOOKS: Record<'in' | 'out' | 'both', readonly Hook[]> = { in: ['egress'], out: ['ingress'], both: BOTH };

let tables = 0;

/** Installs one fault's filters, in one netdev table per switch. */
async function filter(labNetwork: LabNetwork, filters: readonly Filter[]): Promise<UndoFault> {
  const table = `fault${tables++}`;
  const switches = [...new Set(filters.map((f) => f.port.switch))];
  for (const name of switches) {
    const chains = filters
      .filter((f) => f.port.switch === name)
      .flatMap((f) =>
        f.hooks.map(
          (hook) =>
            `chain ${f.port.name}_${hook} { type filter hook ${hook} device "${f.port.name}" priority 0; ${f.rule}; }`,
        ),
      );
    await loadNftRules(labNetwork.namespaceOf(name), `table netdev ${table} {\n${chains.join('\n')}\n}\n`);
  }
  return async () => {
    for (const name of switches) await loadNftRules(labNetwork.namespaceOf(name), `delete table netdev ${table}\n`);
  };
}

/** Returns the number of faults that keep this port down. */
export function countFaultsHoldingPortDown({ held }: LabNetwork, port: SwitchPort): number {
  return held.get(portKey(port)) ?? 0;
}

function portKey(port: SwitchPort): string {
  return `${port.switch}/${port.name}`;
}

/**
 * Updates the ports' fault counts and returns the ports whose state must change. Several faults may keep one port down,
 * so only the first and the last change it.
 */
function portsToChange(labNetwork: LabNetwork, ports: readonly SwitchPort[], state: 'up' | 'down'): SwitchPort[] {
  return ports.filter((port) => {
    const before = countFaultsHoldingPortDown(labNetwork, port);
    const now = Math.max(0, before + (state === 'down' ? 1 : -1));
    labNetwork.held.set(portKey(port), now);
    return before === 0 || now === 0;
  });
}

/**
 * Sets switch ports up or down, as simultaneously as separate processes allow. A port comes up only when no fault keeps
 * it down.
 */
export async function setSwitchPorts(
  labNetwork: LabNetwork,
  all: readonly SwitchPort[],
  state: 'up' | 'down',
): Promise<void> {
  const { wiring } = labNetwork;
  const ends = all.flatMap((port) =>
    wiring.directCables.includes(port.switch) ? switchPorts(wiring, port.switch) : port,
  );
  const ports = portsToChange(labNetwork, ends, state);
  const switches = [...new Set(ports.map((port) => port.switch))];
  await Promise.all(
    switches.map((name) =>
      runIpBatch(
        labNetwork.namespaceOf(name),
        ports.filter((port) => port.switch === name).map((port) => `link set ${port.name} ${state}`),
      ),
    ),
  );
}

async function powerOff(labNetwork: LabNetwork, ports: readonly SwitchPort[]): Promise<UndoFault> {
  await setSwitchPorts(labNetwork, ports, 'down');
  return () => setSwitchPorts(labNetwork, ports, 'up');
}

/** Returns the cables of all nodes and clients, but not the cables of the hosts that probe for address owners. */
export function nodeAndClientCables({ wiring }: LabNetwork): Cable[] {
  return wiring.cables.filter((cable) => !wiring.watchers.includes(cable.owner));
}

/**
 * Returns filters that keep all frames of the `from` hosts from reaching `to`. They match on the source MAC, which a
 * switch never changes.
 */
function blockFramesTo(labNetwork: LabNetwork, to: string, from: readonly string[]): Filter[] {
  const macs = from.flatMap((owner) => hostCables(labNetwork.wiring, owner).map((cable) => cable.mac));
  if (macs.length === 0) return [];
  const rule = `ether saddr { ${macs.join(', ')} } drop`;
  return hostCables(labNetwork.wiring, to).map((cable) => ({ port: cable.port, hooks: ['egress'], rule }));
}

/** Resolves the name `arbiter` to the client host that runs it. Other names are returned unchanged. */
function resolveArbiterName(labNetwork: LabNetwork, name: string): string {
  if (name !== 'arbiter') return name;
  if (labNetwork.arbiter === undefined) throw new Error('the topology has no arbiter');
  return labNetwork.arbiter;
}

function splitFilters(labNetwork: LabNetwork, groups: readonly string[][]): Filter[] {
  const sides = groups.map((group) => group.map((name) => resolveArbiterName(labNetwork, name)));
  return sides.flatMap((side) => {
    const others = sides.filter((other) => other !== side).flat();
    return side.flatMap((name) => blockFramesTo(labNetwork, name, others));
  });
}

function lossRule({ percent, frames }: LossFault): string {
  const size = frames === 'large' ? `meta length > ${SMALL_FRAME_MAX_BYTES} ` : '';
  const ppm = Math.round(percent * 10_000);
  // nft accepts only numbers below the modulus in this comparison, so 100 percent omits it.
  return `${size}${ppm === 1_000_000 ? '' : `numgen random mod 1000000 < ${ppm} `}drop`;
}

/** Returns the two ports of the trunk `A-B`. Either order names a trunk. */
export function trunkEnds({ trunks, switches }: CablingPlan, name: string): readonly SwitchPort[] {
  const [near, far] = splitTrunkNameIntoSwitches(name, switches);
  const ends = trunks.find((trunk) => [name, `${far}-${near}`].includes(trunk.name))?.ends;
  if (!ends) throw new Error(`the topology has no trunk "${name}"`);
  return ends;
}

/** Returns the port through which the second switch of `A-B` is connected to the first. */
function farPortOfTrunk(wiring: CablingPlan, name: string): SwitchPort {
  return trunkEnds(wiring, name).find((port) => port.switch === splitTrunkNameIntoSwitches(name, wiring.switches)[1])!;
}

function lossFilters(labNetwork: LabNetwork, fault: LossFault): Filter[] {
  const [rule, hooks] = [lossRule(fault), HOOKS[fault.direction ?? 'both']];
  if (fault.at) return [{ port: cableAtNic(labNetwork.wiring, fault.at).port, hooks, rule }];
  if (fault.trunk !== undefined) return [{ port: farPortOfTrunk(labNetwork.wiring, fault.trunk), hooks, rule }];
  return [
    ...nodeAndClientCables(labNetwork).map((cable) => ({ port: cable.port, hooks, rule })),
    ...labNetwork.wiring.trunks.map(({ ends: [port] }) => ({ port, hooks, rule })),
  ];
}

async function injectLoss(labNetwork: LabNetwork, fault: LossFault): Promise<UndoFault | null> {
  const { forMs, everyMs } = fault;
  const filters = lossFilters(labNetwork, fault);
  let endBurst = await filter(labNetwork, filters);
  if (forMs === undefined) return endBurst;
  const healed = new AbortController();
  const signal = AbortSignal.any([labNetwork.signal, healed.signal]);
  const runBursts = async (): Promise<void> => {
    for (let begunAt = performance.now(); ;) {
      await until(begunAt + forMs, signal);
      if (labNetwork.signal.aborted) return;
      await endBurst();
      if (everyMs === undefined) return;
      await until((begunAt += everyMs), signal);
      if (signal.aborted) return;
      endBurst = await filter(labNetwork, filters);
    }
  };
  const finished = runBursts().catch(labNetwork.onFailure);
  if (everyMs === undefined) return null;
  return () => {
    healed.abort();
    return finished;
  };
}

/** Resolves at the monotonic time `at`, or immediately when the signal is aborted. */
function until(at: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) return resolve();
    const timer = setTimeout(done, at - performance.now());
    function done(): void {
      clearTimeout(timer);
      signal.removeEventListener('abort', done);
      resolve();
    }
    signal.addEventListener('abort', done);
  });
}

/** Flaps a port with a fixed period, regardless of how long `ip` takes. */
async function flap(labNetwork: LabNetwork, fault: Extract<Fault, { fault: 'flap' }>, port: SwitchPort): Promise<void> {
  let next = performance.now();
  for (let i = 0; i < fault.times && !labNetwork.signal.aborted; i++) {
    await setSwitchPorts(labNetwork, [port], 'down');
    await until((next += fault.downMs), labNetwork.signal);
    if (labNetwork.signal.aborted) return;
    await setSwitchPorts(labNetwork, [port], 'up');
    await until((next += fault.upMs), labNetwork.signal);
  }
}

/** Injects a network fault. Resolves to a function that undoes it, or to null if the fault ends by itself. */
export async function injectWireFault(labNetwork: LabNetwork, fault: WireFault): Promise<UndoFault | null> {
  const { wiring } = labNetwork;
  switch (fault.fault) {
    case 'cut':
      return powerOff(labNetwork, [cableAtNic(wiring, fault.at).port]);
    case 'drop':
      return filter(labNetwork, [
        { port: cableAtNic(wiring, fault.at).port, hooks: HOOKS[fault.direction], rule: 'drop' },
      ]);
    case 'bind-port': {
      const { port, mac } = cableAtNic(wiring, fault.at);
      return filter(labNetwork, [{ port, hooks: ['ingress'], rule: `ether saddr != ${mac} drop` }]);
    }
    case 'small-frames':
      return filter(labNetwork, [
        { port: cableAtNic(wiring, fault.at).port, hooks: BOTH, rule: `meta length > ${SMALL_FRAME_MAX_BYTES} drop` },
      ]);
    case 'drop-multicast': {
      const rule = 'ether daddr != ff:ff:ff:ff:ff:ff ether daddr & 01:00:00:00:00:00 == 01:00:00:00:00:00 drop';
      return filter(labNetwork, [{ port: cableAtNic(wiring, fault.at).port, hooks: HOOKS[fault.direction], rule }]);
    }
    case 'bad-checksums': {
      const rule = 'meta l4proto { tcp, udp } drop';
      return filter(labNetwork, [{ port: cableAtNic(wiring, fault.at).port, hooks: HOOKS.out, rule }]);
    }
    case 'client-off': {
      const cable = cableAtNic(wiring, { node: fault.client, nic: CLIENT_NIC });
      return filter(labNetwork, [{ port: cable.port, hooks: BOTH, rule: 'drop' }]);
    }
    case 'limit-pings': {
      const { port } = cableAtNic(wiring, { node: fault.client, nic: CLIENT_NIC });
      const limit = `limit rate over ${fault.perSecond}/second burst ${PING_BURST} packets drop`;
      const rule = `icmp type echo-request ${limit}; icmpv6 type echo-request ${limit}`;
      return filter(labNetwork, [{ port, hooks: ['egress'], rule }]);
    }
    case 'loss':
      return injectLoss(labNetwork, fault);
    case 'trunk': {
      const trunk = wiring.trunks.find((t) => t.name === fault.trunk);
      if (!trunk) throw new Error(`the topology has no trunk "${fault.trunk}"`);
      return powerOff(labNetwork, [trunk.ends[0]]);
    }
    case 'switch-off':
      return powerOff(labNetwork, switchPorts(wiring, fault.switch));
    case 'switch-mute':
      return filter(
        labNetwork,
        switchPorts(wiring, fault.switch).map((port) => ({ port, hooks: ['ingress'], rule: 'drop' })),
      );
    case 'block':
      return filter(
        labNetwork,
        blockFramesTo(labNetwork, resolveArbiterName(labNetwork, fault.to), [
          resolveArbiterName(labNetwork, fault.from),
        ]),
      );
    case 'split':
      return filter(labNetwork, splitFilters(labNetwork, fault.groups));
    case 'flap': {
      const { port } = cableAtNic(wiring, fault.at);
      void flap(labNetwork, fault, port).catch(labNetwork.onFailure);
      return null;
    }
  }
}
