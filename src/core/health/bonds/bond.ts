/**
 * Tests each port of a bond. The bond remains one NIC for the connectivity matrix and for a failover.
 *
 *   active-backup   the backup ports listen to the ordinary polls (`backup-ports.ts`), and one may be tried (`steering.ts`)
 *   LACP            every member sends polls and pings of its own (`lacp-members.ts`)
 */

import type { BondPortsMode } from '../../../base/cluster.js';
import { isDeepEqual } from '../../../base/equality.js';
import type { NodeEnvironment } from '../../environment.js';
import type { LagPort } from '../../input.js';
import type { PortFrameInput } from '../../io/bond-io.js';
import type { NicStatus } from '../../status.js';
import { isBonded, type BondedNic, type NetState, type NicState } from '../interfaces/nic-state.js';
import { bridgedNetConfig } from '../poller/bridged.js';
import { netQualityOf } from '../quality/access.js';
import { updateOwnLossyNet } from '../quality/lossy-nets.js';
import { countDroppedInput, type HealthContext, type HealthContextWithoutActions } from '../state.js';
import { judgeActiveAndBackupPorts, recordBackupFrame } from './backup-ports.js';
import { recordMemberFrame, testLacpMembers } from './lacp-members.js';
import { freshSenders } from './member-polls.js';
import { setPortVerdict } from './port-verdict.js';
import { canTestPorts, findPort, portsInRole, type PortRole, type PortState } from './state.js';
import { steerBond } from './steering.js';

function settingOf(env: NodeEnvironment, nic: NicState): BondPortsMode {
  return bridgedNetConfig(env, nic.net).bondPorts ?? 'watch';
}

/** Follows a change of the kernel's state or of the configuration, and tells the driver where to listen. */
export function updateBond(context: HealthContext, nic: NicState): void {
  const { env, state, out } = context;
  const { bond: observed, ports = [] } = env.host[nic.nic] ?? {};
  const wasLacp = nic.bond?.observed.mode === 'lacp';
  if (observed === undefined || settingOf(env, nic) === 'ignore') {
    delete nic.bond;
  } else if (!isDeepEqual(nic.bond?.observed, observed)) {
    nic.bond = { observed, ports: [], pollsPass: {} };
  }
  if (isBonded(nic)) nic.bond.ports = ports.map((port) => updatePort(context, nic, port));
  if (wasLacp && nic.bond?.observed.mode !== 'lacp') reportImpairment(context, state.nets[nic.net]!);

  const wanted = portsToListenOn(env, nic).map(({ name }) => name);
  if (isDeepEqual(wanted, state.listeningPorts?.[nic.nic] ?? [])) return;
  (state.listeningPorts ??= {})[nic.nic] = wanted;
  out.push({ kind: 'listen-on-ports', nic: nic.nic, ports: wanted });
}

function reportImpairment(context: HealthContextWithoutActions, net: NetState): void {
  updateOwnLossyNet(context, net, netQualityOf(context.state, net.name));
}

export function applyConfigToBonds(context: HealthContext): void {
  const { state, out } = context;
  for (const nic of Object.values(state.nics)) updateBond(context, nic);
  for (const nic in state.listeningPorts) {
    if (nic in state.nics) continue;
    delete state.listeningPorts[nic];
    out.push({ kind: 'listen-on-ports', nic, ports: [] });
  }
}

function updatePort(context: HealthContext, nic: BondedNic, observed: LagPort): PortState {
  const { now } = context;
  const role: PortRole = observed.isOutsideAggregate ? 'outside' : observed.state;
  const port = findPort(nic.bond, observed.nic);
  if (port === undefined) return { name: observed.nic, role, roleSince: now, verdict: { health: 'untested' } };
  if (port.role === role) return port;
  // A new link may lead to another switch port. A mere change of the active port repairs nothing.
  if (role === 'down' || port.role === 'outside') setPortVerdict(context, nic, port, { health: 'untested' });
  delete nic.bond.pings?.runs[port.name];
  const past = port.role === 'active' && { wasActive: true as const };
  return { name: port.name, role, roleSince: now, ...past, verdict: port.verdict };
}

/** A socket on a port sees each of its packets, so none is opened on the active port of an active-backup bond. */
function portsToListenOn(env: NodeEnvironment, { bond, net }: NicState): PortState[] {
  if (bond === undefined || !canTestPorts(env, net, bond)) return [];
  switch (bond.observed.mode) {
    case 'active-backup':
      return portsInRole(bond, 'backup');
    case 'lacp':
      return portsInRole(bond, 'active');
    case 'other':
      return [];
  }
}

export function handlePortFrame(context: HealthContextWithoutActions, input: PortFrameInput): void {
  const nic = context.state.nics[input.nic];
  if (nic === undefined || !isBonded(nic)) return countDroppedInput(context.state, 'unknown-nic');
  const port = findPort(nic.bond, input.port);
  const { mode } = nic.bond.observed;
  if (mode === 'lacp' && port?.role === 'active') recordMemberFrame(context, nic, port, input.bytes);
  if (mode === 'active-backup' && port?.role === 'backup') recordBackupFrame(context, nic, port, input.bytes);
}

/** Tests and judges the ports of the network's bonds. It is called with every round of polls. */
export function testBondPorts(context: HealthContext, net: NetState): void {
  for (const name of net.nics) {
    const nic = context.state.nics[name]!;
    if (!isBonded(nic)) continue;
    const { mode } = nic.bond.observed;
    if (mode === 'lacp') {
      testLacpMembers(context, net, nic);
      reportImpairment(context, net);
    }
    if (mode !== 'active-backup' || !canTestPorts(context.env, net.name, nic.bond)) continue;
    if (steerBond(context, net, nic) === 'settled') judgeActiveAndBackupPorts(context, net, nic);
  }
}

export function bondStatus(env: NodeEnvironment, nic: NicState): Pick<NicStatus, 'ports' | 'bond'> {
  if (nic.ports === null) return {};
  const ports = nic.ports.map((port) => {
    if (!isBonded(nic) || port.state === 'down') return port;
    return { ...port, ...findPort(nic.bond, port.nic)?.verdict };
  });
  const observed = env.host[nic.nic]?.bond;
  const polls = nic.bond?.polls;
  const heard = polls && { heardNodes: [...new Set(freshSenders(polls).map(({ node }) => node))] };
  return { ports, ...(observed && { bond: { ...observed, setting: settingOf(env, nic), ...heard } }) };
}
