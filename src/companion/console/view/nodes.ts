/**
 * Renders a card for each node, with its alarms, the health of its NICs, its lease, its gate (the nftables rules that
 * block virtual IPs without a lease), and the heartbeat paths to it.
 */

import type { ClusterNode } from '../../../base/cluster.js';
import type { MembershipStatus, NicStatus, NodeStatus } from '../../../core/status.js';
import { describeAlarms } from '../../../render/alarm/describe.js';
import type { ScenarioLayoutNic } from '../../../render/charts/site-layout.js';
import { isClusterWideAlarm } from '../../../render/diagnosis/alarm-findings.js';
import { markup, type MarkupContent, type Markup } from '../../../render/html/markup.js';
import { portStateLabel } from '../../../render/text/bond-words.js';
import { formatSpeed, switchPortsOf } from '../../../render/text/link-words.js';
import { formatPacketRate, pluralize } from '../../../render/text/words.js';
import {
  hasFewNodes,
  healthDisplayState,
  colorForSeverity,
  nicDisplayState,
  nicHealthAndReason,
  nodeDisplayState,
  statusReportedBy,
  whyPeerStatusIsMissing,
  type ConsoleSnapshot,
} from '../snapshot.js';
import { bondPortsOf } from './link-marks.js';
import { netLabel } from './net-style.js';
import { topologyNics } from './topology-model.js';
import {
  statusChip,
  actionButton,
  lockButton,
  renderLockStatusRow,
  nodeDisplayColor,
  htmlOpenAttribute,
  detailRow,
  elapsedTime,
  renderBackquotesAsCode,
} from './widgets.js';

const FENCE_STATES: Readonly<Record<MembershipStatus['fences'][number]['state'], string>> = {
  due: 'pending',
  'under-way': 'in progress',
  failed: 'failed',
  shut: 'fenced',
  opening: 'being unfenced',
};

const GATE_STATES: Readonly<Record<NodeStatus['gate'], string>> = {
  open: 'virtual IPs allowed',
  closed: 'no active virtual IPs',
  off: 'not enforced',
};

export function nodesView(snapshot: ConsoleSnapshot): Markup {
  return markup`${snapshot.cluster.nodes.map((node) => card(snapshot, node))}`;
}

function card(snapshot: ConsoleSnapshot, node: ClusterNode): Markup {
  const { status } = snapshot.daemon;
  const { name } = node;
  const state = nodeDisplayState(status, name);
  const nics = topologyNics(snapshot, node);
  const peer = status.peers.find((one) => one.node === name);
  const isLocked = status.locks?.some((lock) => lock.what === 'node' && lock.name === name) ?? false;
  const held = status.packages.filter((pkg) => pkg.node === name && pkg.state !== 'halted').length;
  const reported = statusReportedBy(snapshot, name);
  const reportError = whyPeerStatusIsMissing(snapshot, name);
  const alarms = (reported ? describeAlarms(reported) : []).filter(({ code }) => !isClusterWideAlarm(code));
  const warningChips = [
    reportError === undefined ? null : statusChip({ tone: 'warn', text: 'no details' }),
    alarms.length === 0
      ? null
      : statusChip({ tone: colorForSeverity(alarms[0]!.severity), text: pluralize(alarms.length, 'alarm') }),
  ];
  const tone = state.tone === 'good' && warningChips.some(Boolean) ? 'warn' : state.tone;
  const notes = [
    name === status.node && 'this node',
    status.membership?.coordinator === name && 'coordinator',
    status.membership !== null && pluralize(held, 'package'),
    isLocked && 'locked',
  ];
  const glance = nics.map((nic) => {
    const { tone, text, short } = nicDisplayState(nicHealthAndReason(status, name, nic.name));
    return statusChip({ tone, text: tone === 'bad' || tone === 'warn' ? `${nic.name} ${short}` : nic.name }, text);
  });
  const paths = status.paths
    .filter((path) => path.peer === name)
    .map(({ net, state: up, rerouted }) =>
      statusChip({
        tone: up === 'down' ? 'bad' : rerouted ? 'warn' : 'good',
        text: `${net}${up === 'down' ? ' down' : rerouted ? ' rerouted' : ''}`,
      }),
    );
  const fence = status.membership?.fences.filter((one) => one.node === name) ?? [];
  return markup`<details class="card ${nodeDisplayColor(snapshot, name)} is-${tone}" data-key="${name}"${htmlOpenAttribute(hasFewNodes(snapshot.cluster) && snapshot.cluster.packages.length > 0)}>
<summary><span class="head"><b>${name}</b>${statusChip(state)}</span><span class="note">${notes.filter(Boolean).join(' · ')}</span><span class="glance">${warningChips}${glance}</span></summary>
<dl>${detailRow('No details', reportError === undefined ? [] : [renderBackquotesAsCode(reportError)])}${alarms.map(({ code, severity, title, problem }) => detailRow('Alarm', [statusChip({ tone: colorForSeverity(severity), text: title }, code), markup`<small>${problem}</small>`]))}
${nics.map((nic) => detailRow(nic.name, nicLine(snapshot, name, nic)))}${detailRow('Lease', reported ? leaseLine(reported) : [])}${detailRow('Heartbeat', paths)}
${detailRow('State', peer === undefined || peer.health === 'unheard' ? [] : [markup`${healthDisplayState(peer.health).text} for ${elapsedTime(peer.since)}`])}
${detailRow(
  'Fencing',
  fence.map(({ state: step, text }) => `${FENCE_STATES[step]}${text === undefined ? '' : `: ${text}`}`),
)}${renderLockStatusRow(snapshot, 'node', name)}</dl>
<div class="buttons"><button type="button" class="failover" data-faults="power-off ${name}">Simulate failure</button>${status.membership === null ? null : lockButton('node', name, isLocked)}${name === status.node ? linkButtons(node, status.nics) : null}</div></details>`;
}

function leaseLine({ membership, gate }: NodeStatus): MarkupContent[] {
  if (membership === null) return [];
  const isValid = (membership.leaseLeftMs ?? 0) > 0;
  return [
    statusChip(isValid ? { tone: 'good', text: 'valid' } : { tone: 'quiet', text: 'none' }),
    markup`<span class="muted" title="The nftables gate is ${gate}">${GATE_STATES[gate]}</span>`,
  ];
}

function nicLine(snapshot: ConsoleSnapshot, node: string, { name, net, role }: ScenarioLayoutNic): MarkupContent[] {
  const { status } = snapshot.daemon;
  const own = statusReportedBy(snapshot, node)?.nics.find((nic) => nic.name === name);
  const link = own?.link ?? status.peers.find((peer) => peer.node === node)?.links?.[name] ?? {};
  const rates = own?.packetsPerSecond;
  const remarks = [
    rates ? `packets/s: ${formatPacketRate(rates.rx)} received, ${formatPacketRate(rates.tx)} sent` : '',
    own?.carrying.length
      ? `${own.carrying
          .map((address) => address.split('/')[0])
          .slice(0, 4)
          .join(', ')}${own.carrying.length > 4 ? ', …' : ''}`
      : '',
    [formatSpeed(link), ...switchPortsOf(link).map((one) => `${one.switch} ${one.port}`)].filter(Boolean).join(' · '),
    own?.ready?.ok === false && own.health === 'up' ? `not ready: ${own.ready.why.join(', ')}` : '',
    own?.locked ? `locked by ${own.locked.owner}: ${own.locked.reason}` : '',
    ...bondPortsOf(snapshot, node, name).map((port) => `port ${port.nic} ${portStateLabel(port)}`),
  ];
  return [
    statusChip(nicDisplayState(nicHealthAndReason(status, node, name))),
    markup`<span class="muted">${net === null ? null : netLabel(snapshot.cluster, net)}${role === null ? null : `, ${role}`}</span>`,
    remarks.filter((text) => text !== '').map((text) => markup`<small>${text}</small>`),
  ];
}

/**
 * Renders the buttons for NIC commands. They appear only on the local node, because a daemon controls only its own
 * NICs.
 */
function linkButtons({ nets }: ClusterNode, nics: readonly NicStatus[]): MarkupContent {
  const switchable = nets.filter(({ standby }) => standby.length > 0);
  const names = new Set(switchable.flatMap(({ primary, standby }) => [primary, ...standby]));
  return [
    switchable.map(({ net, primary, standby }) =>
      actionButton('link-switch', net, `Switch interface (${net})`, `Switch interface (${net}) on this node`, [
        primary,
        ...standby,
      ]),
    ),
    nics
      .filter(({ name }) => names.has(name))
      .map(({ name, locked }) => lockButton('link', name, locked !== undefined)),
  ];
}
