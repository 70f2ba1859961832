/**
 * Duplicates, delays or replays frames. A switch port's egress hook diverts frames to a tap device, and a relay process
 * sends them out of that port immediately or later. Recorded frames are replayed through a separate port with learning
 * disabled, so that no MAC moves.
 *
 *     bridge ── p1 egress hook ──▶ node
 *                  └ dup / fwd ─▶ tap ─▶ relay ─▶ p1, marked
 */

import type { Fault } from '../scenario/scenario.js';
import { NetworkProbeProcess, compileProber } from './prober.js';
import { runIpBatch, loadNftRules } from './shell.js';
import { SWITCH_BRIDGE_NAME } from './topology.js';
import { nodeAndClientCables, trunkEnds, type UndoFault, type LabNetwork } from './wire-faults.js';
import { cableAtNic, switchPorts, type SwitchPort } from './wiring.js';

type Disturbance = Extract<Fault, { fault: 'duplicate' | 'reorder' | 'delay' }>;

/** The maximum delay of a reordered frame. */
const LATE_MAX_MS = 30;
/** The mark of the frames that the relay sends (`prober/relay.c`). Since Linux 5.16, they pass the egress hook again. */
const RELAYED_MARK = 0x1a7e;

let relays = 0;

/** Selects the frames that leave by a port, optionally only with the source MAC `from`. */
interface RelayedPort {
  port: SwitchPort;
  from?: string;
}

function relayedPorts(labNetwork: LabNetwork, fault: Disturbance): RelayedPort[] {
  if ('trunk' in fault && fault.trunk !== undefined) {
    return trunkEnds(labNetwork.wiring, fault.trunk).map((port) => ({ port }));
  }
  if (!fault.at) return nodeAndClientCables(labNetwork).map(({ port }) => ({ port }));
  const cable = cableAtNic(labNetwork.wiring, fault.at);
  // Frames that this NIC sends leave the switch by the other ports.
  const others = switchPorts(labNetwork.wiring, cable.port.switch).filter((port) => port.name !== cable.port.name);
  return [{ port: cable.port }, ...others.map((port) => ({ port, from: cable.mac }))];
}

export async function injectRelayedFault(labNetwork: LabNetwork, fault: Disturbance): Promise<UndoFault> {
  const statement = fault.fault === 'duplicate' ? 'dup' : 'fwd';
  const lateMs = fault.fault === 'delay' ? `${fault.byMs}-${fault.byMs}` : fault.fault === 'reorder' ? LATE_MAX_MS : 0;
  const relayed = relayedPorts(labNetwork, fault);
  const id = relays++;
  const undo: UndoFault[] = [];
  for (const name of new Set(relayed.map(({ port }) => port.switch))) {
    const here = relayed.filter(({ port }) => port.switch === name);
    const namespace = labNetwork.namespaceOf(name);
    const tapOf = (port: SwitchPort): string => `late${id}-${port.name}`;
    await runIpBatch(
      namespace,
      here.flatMap(({ port }) => [`tuntap add dev ${tapOf(port)} mode tap`, `link set ${tapOf(port)} up`]),
    );
    const args = here.flatMap(({ port }) => ['relay', tapOf(port), port.name, String(lateMs)]);
    const relay = await NetworkProbeProcess.start(await compileProber(), namespace, name, args);
    // nft accepts only 0 to 99 in this comparison, so 100 percent omits it.
    const chance = fault.fault === 'delay' || fault.percent === 100 ? '' : `numgen random mod 100 < ${fault.percent} `;
    const chains = here.map(
      ({ port, from }) =>
        `chain ${port.name} { type filter hook egress device "${port.name}" priority 10;\n` +
        `meta mark != ${RELAYED_MARK} ${from === undefined ? '' : `ether saddr ${from} `}${chance}${statement} to "${tapOf(port)}"\n}`,
    );
    await loadNftRules(namespace, `table netdev late${id} {\n${chains.join('\n')}\n}\n`);
    undo.push(async () => {
      await loadNftRules(namespace, `delete table netdev late${id}\n`);
      await relay.stop();
      await runIpBatch(
        namespace,
        here.map(({ port }) => `link delete ${tapOf(port)}`),
      );
    });
  }
  return async () => {
    for (const each of undo) await each();
  };
}

/** Starts recording baton's frames as they enter the switch. */
export async function startFrameRecorder(labNetwork: LabNetwork, name: string): Promise<NetworkProbeProcess> {
  const namespace = labNetwork.namespaceOf(name);
  await runIpBatch(namespace, [
    `link add name again type veth peer name againin`,
    `link set againin master ${SWITCH_BRIDGE_NAME} up`,
    `link set againin type bridge_slave learning off flood off mcast_flood off bcast_flood off`,
    `link set again up`,
  ]);
  const args = switchPorts(labNetwork.wiring, name).flatMap((port) => ['record', port.name]);
  return NetworkProbeProcess.start(await compileProber(), namespace, name, [...args, 'replay', 'again']);
}
