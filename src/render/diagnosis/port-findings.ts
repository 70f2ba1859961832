/** Finds the ports of bonds that are down or have failed, and the other findings that such a port explains. */

import type { NodeStatus } from '../../core/status.js';
import { describeProbableCutOff } from '../alarm/cut-off.js';
import { onlineNodeNames } from '../alarm/heard.js';
import { serviceStates } from '../alarm/service-state.js';
import { isPortFaulty, netsOfNic, portsOfNode, type KnownPort } from '../bond-ports.js';
import { portReasonSuffix } from '../text/bond-words.js';
import { formatAttachment } from '../text/fault-text.js';
import { joinWithAnd } from '../text/words.js';
import { createFact, type Fact } from './fact.js';
import type { Advice, Finding } from './finding.js';
import { knownNics } from './interface-findings.js';

export function portFindings(status: NodeStatus, reports: readonly NodeStatus[]): Finding[] {
  return onlineNodeNames(status).flatMap((node) => {
    const report = reports.find((it) => it.node === node) ?? status;
    const ports = portsOfNode(report, node);
    return ports
      .filter(isPortFaulty)
      .filter((port, i, faulty) => faulty.findIndex(({ nic }) => nic === port.nic) === i)
      .map((port) =>
        portFinding(
          report,
          port,
          ports.filter(({ bond }) => bond === port.bond),
        ),
      );
  });
}

/** `ports` holds every port of the bond, once for each of its VLANs. */
function portFinding(status: NodeStatus, port: KnownPort, ports: readonly KnownPort[]): Finding {
  const { node, nic, bond, state, reason, attachment } = port;
  const views = ports.filter((it) => it.nic === nic);
  const nets = [...new Set(views.filter(isPortFaulty).flatMap((it) => it.nets))];
  const title = `Port ${nic} of ${bond} on ${node} ${state === 'down' ? 'is down' : 'has failed'}`;
  const where = views.every(isPortFaulty) || nets.length === 0 ? '' : ` on network ${joinWithAnd(nets)}`;
  const place = attachment ? ` It was last seen on ${formatAttachment(attachment)}.` : '';
  const text = `${title}${where}${portReasonSuffix(reason)}.${place}`;
  const finding: Finding = {
    ...createFact(status.node, 'port-down', { node, nic, net: nets[0] }, text),
    title,
    ...(state !== 'down' && { subject: `Port ${nic} on ${node} has failed` }),
    ...adviseOnPort(port, ports),
    ...(ports.every((it) => it.state === 'down') && { causedBy: [`nics ${node}`] }),
  };
  if (state !== 'active' || reason === 'not-aggregated') return finding;
  const effect = `Some clients of ${node} are affected: the connections that use ${nic} fail, while the others work.`;
  return {
    ...finding,
    ...(port.mode === 'lacp' && { effect, mayAffectClients: true }),
    ...(hasNetworkOutage(status, node) && { severity: 'critical' }),
    explains: (fact) => followsFromPort(status, { ...port, nets }, fact),
  };
}

function hasNetworkOutage(status: NodeStatus, node: string): boolean {
  if (node === status.node && describeProbableCutOff(status)) return true;
  return serviceStates(status).some(
    (it) => it.severity === 'critical' && it.node === node && (it.cause === 'network' || it.cause === 'unreachable'),
  );
}

function adviseOnPort(
  { node, nic, bond, mode, state, reason, minLinks = 1 }: KnownPort,
  ports: readonly KnownPort[],
): Advice {
  const action = `Check the cable and the switch port of ${nic}, including its VLANs and the uplink of the switch.`;
  const activate = (port: string): string => `ip link set ${bond} type bond active_slave ${port}`;
  if (state === 'down') {
    return {
      action: `Check its cable and its switch port. If it was set down, run \`ip link set ${nic} up\` on ${node} after the repair.`,
    };
  }
  if (reason === 'not-aggregated') {
    return {
      action: `Check that the switch port of ${nic} runs LACP, in the same group and at the same speed as the other ports of ${bond}.`,
    };
  }
  if (state !== 'active') {
    const retest = `A backup port does not send, so baton may not notice the repair. To clear the failure, run \`ip link set ${nic} down; sleep 1; ip link set ${nic} up\` on ${node}. To test the port with the clients' traffic, run \`${activate(nic)}\` there.`;
    return { action: reason === 'unreachable' ? `${action} ${retest}` : action };
  }
  // The command affects every VLAN, so the port that remains must not have failed in any.
  const usable = ports.filter(
    (it) => !it.isOutsideAggregate && !ports.some((view) => view.nic === it.nic && isPortFaulty(view)),
  );
  const other = usable.find(({ health }) => health === 'up') ?? usable[0];
  if (other === undefined) return { action: `${bond} has no other working port, so leave ${nic} up. ${action}` };
  if (new Set(usable.map((it) => it.nic)).size < minLinks) {
    return {
      action: `Leave ${nic} up, because ${bond} has min_links ${minLinks}, and goes down as a whole with fewer ports. ${action}`,
    };
  }
  const fix =
    mode === 'lacp'
      ? { command: `ip link set ${nic} down`, condition: 'To move all traffic to the other ports' }
      : { command: activate(other.nic), condition: 'To use the backup port' };
  return { fix: { ...fix, node }, action };
}

/** A failed port that is still in use drops polls and heartbeats, which makes both ends of their paths look faulty. */
function followsFromPort(status: NodeStatus, port: KnownPort, { kind, about, seenBy, isOrdered }: Fact): boolean {
  const { node = seenBy, peer, nic, net } = about;
  const nets = net === undefined ? netsOfNic(status, node, nic ?? '') : [net];
  const isOnNet = nets.some((name) => port.nets.includes(name));
  // With a third node, the matrix tells the two ends apart, so a verdict on another node has a cause of its own.
  const mayBeBlamed = node === port.node || status.peers.length === 1;
  switch (kind) {
    case 'path-degraded':
    case 'paths-dead':
    case 'net-split':
    case 'nic-impaired':
    case 'nic-suspect':
      return isOnNet;
    case 'link-degraded':
      return isOnNet && mayBeBlamed;
    case 'nic-down':
      return isOnNet && mayBeBlamed && !hasLostLink(status, node);
    case 'path-down':
    case 'heartbeats-blocked':
      return (isOnNet || net === undefined) && [node, peer].includes(port.node);
    case 'no-way-out':
    case 'announce-unconfirmed':
      return (isOnNet || nets.length === 0) && node === port.node;
    case 'node-suspect':
    case 'node-unheard':
    case 'node-lost':
      return (
        !isOrdered &&
        [node, seenBy].includes(port.node) &&
        status.nics.some(({ bond }) => bond?.heardNodes?.includes(node))
      );
    default:
      return false;
  }
}

function hasLostLink(status: NodeStatus, node: string): boolean {
  return knownNics(status, []).some(
    (it) => it.node === node && ['carrier', 'admin', 'missing'].includes(it.reason ?? ''),
  );
}
