/** Formats the output of `baton links`: each NIC with its link, the evidence for its health, and its paths. */

import { shellWord } from '../../config/shell-quote.js';
import type { BondPortStatus } from '../../core/reporting/bond-status.js';
import type { DaemonStatus } from '../../core/reporting/daemon-status.js';
import type { LinkDetails, PathQualityStatus } from '../../core/reporting/link-status.js';
import type { NicCondition, NicHealth, NicStatus, NodeStatus, PeerStatus } from '../../core/status.js';
import { isPortFaulty, type KnownPort } from '../bond-ports.js';
import { adviceLines } from '../diagnosis/diagnose.js';
import { portFindings } from '../diagnosis/port-findings.js';
import { nicStateLabel } from '../events/states.js';
import { measuredPaths } from '../measured-paths.js';
import { avoidancesOf, avoidanceText } from './avoided-text.js';
import { portReasonSuffix, portStateLabel } from './bond-words.js';
import type { Colorizer } from './colors.js';
import { summarizeFaults } from './fault-summary.js';
import { formatAttachment } from './fault-text.js';
import { formatDropped, formatErrors, formatLatency, formatSpeed, formatSwitchPort } from './link-words.js';
import { lossText } from './matrix-text.js';
import { formatTable } from './table.js';
import { formatCount, formatTimeSpan } from './words.js';
import { LINE_WIDTH, wrapItems, wrapWords } from './wrap.js';

const LABEL_WIDTH = 17;

export function colorByNicHealth(health: NicHealth, text: string, paint: Colorizer): string {
  switch (health) {
    case 'up':
      return paint.good(text);
    case 'suspect':
      return paint.warn(text);
    case 'down':
      return paint.bad(text);
  }
}

export function nicHealthText(nic: NicCondition, paint: Colorizer): string {
  const reason = nic.reason === undefined ? '' : ` ${nic.reason}`;
  const text = nicStateLabel(`${nic.health}${reason}`);
  // A NIC that is up but has a reason attached has not failed, but deserves attention.
  return nic.health === 'up' && nic.reason !== undefined ? paint.warn(text) : colorByNicHealth(nic.health, text, paint);
}

/**
 * Says whether a standby interface is in use or could take over. Returns null for a primary, and if only the interface's
 * health, which is shown anyway, keeps it from being ready.
 */
export function readinessText({ name, ready }: NicStatus, { nets }: NodeStatus, paint: Colorizer): string | null {
  if (ready === undefined) return null;
  if (nets.some(({ carrier }) => carrier === name)) return paint.warn('in use');
  if (ready.ok) return 'ready';
  const reasons = ready.why.filter((_, i) => ready.faults?.[i]?.code !== 'health');
  return reasons.length === 0 ? null : paint.bad(`not ready: ${reasons.join(', ')}`);
}

/** Formats a row that has a label and any number of lines. */
function labeled(label: string, lines: readonly string[]): string[] {
  return lines.map((line, i) => `  ${i === 0 ? label : ''}`.padEnd(LABEL_WIDTH) + line);
}

function nicAgeList(heard: Record<string, number>, paint: Colorizer): string[] {
  const names = Object.entries(heard).sort(([a], [b]) => (a < b ? -1 : 1));
  if (names.length === 0) return [paint.dim('no other interface')];
  const items = names.map(
    ([name, agoMs], i) => `${name} ${paint.dim(`${formatTimeSpan(agoMs)} ago`)}${i < names.length - 1 ? ',' : ''}`,
  );
  return wrapItems(items, LINE_WIDTH - LABEL_WIDTH);
}

function linkSummary(link: LinkDetails): string {
  const { neighbor, candidates } = link;
  const unknown = candidates && `switch port unknown, because LLDP comes from several ports (${candidates.join(', ')})`;
  return [formatSpeed(link), neighbor ? formatSwitchPort(neighbor) : unknown].filter(Boolean).join(', ');
}

function counterRows({ errors }: LinkDetails): [label: string, text: string][] {
  if (errors === undefined) return [];
  const rows: [string, string][] = [
    ['errors', formatErrors(errors)],
    ['dropped', formatDropped(errors)],
  ];
  return rows.filter(([, text]) => text !== '');
}

function linkRows(link: LinkDetails = {}): string[] {
  const summary = linkSummary(link);
  const ports = Object.entries(link.ports ?? {}).flatMap(([name, port]) => {
    const lines = [linkSummary(port), ...counterRows(port).map(([label, text]) => `${label}: ${text}`)];
    return labeled(`port ${name} `, lines.filter(Boolean));
  });
  return [
    ...ports,
    ...labeled('link', summary ? [summary] : []),
    ...counterRows(link).flatMap(([label, text]) => labeled(label, [text])),
  ];
}

/** Formats the measurements between one NIC, named `node/nic`, and each other NIC. */
function pathTable(nic: string, status: NodeStatus, paint: Colorizer): string[] {
  const paths = measuredPaths(status);
  const outbound = new Map(paths.filter(({ from }) => from === nic).map((path) => [path.to, path]));
  const inbound = new Map(paths.filter(({ to }) => to === nic).map((path) => [path.from, path]));
  const loss = (path?: PathQualityStatus): string => (path ? lossText(path, paint) : paint.dim('.'));
  const time = (ms?: number): string => (ms === undefined ? paint.dim('.') : formatLatency(ms));
  const rows = [...new Set([...outbound.keys(), ...inbound.keys()])].sort().map((other) => {
    const [out, back] = [outbound.get(other), inbound.get(other)];
    const timed = out?.roundTripMs === undefined ? back : out;
    return [other, loss(out), loss(back), time(timed?.roundTripMs), time(timed?.jitterMs)];
  });
  const numbers = ['loss to it', 'loss from it', 'round trip', 'jitter'];
  const columns = [{ title: 'interface' }, ...numbers.map((title) => ({ title, align: 'right' as const }))];
  return formatTable(columns, rows, paint.dim);
}

export function bondPortText(port: BondPortStatus, paint: Colorizer): string {
  const label = portStateLabel(port);
  return `${port.nic} ${isPortFaulty(port) ? paint.bad(label) : label}`;
}

function bondRows(ports: readonly BondPortStatus[] | undefined, paint: Colorizer): string[] {
  if (ports === undefined) return [];
  const reasons = ports.filter(({ reason }) => reason).map(({ nic, reason }) => `${nic}${portReasonSuffix(reason)}`);
  return labeled('ports', [ports.map((port) => bondPortText(port, paint)).join(', ') || paint.bad('none'), ...reasons]);
}

/** Formats one port of a bond. `views` has the verdict of each interface on that bond, and is not empty. */
export function portDetailText(views: readonly KnownPort[], status: NodeStatus, paint: Colorizer): string[] {
  const { node, nic, bond, attachment } = views[0]!;
  const finding = portFindings(status, [status]).find(({ about }) => about.node === node && about.nic === nic);
  return [
    `${paint.bold(nic)}  port of ${bond} on ${node}`,
    ...views.flatMap((it) => labeled(`for ${it.owner} `, [`${portStateLabel(it)}${portReasonSuffix(it.reason)}`])),
    ...labeled('last seen on', attachment ? [formatAttachment(attachment)] : []),
    ...labeled('what to do', finding ? adviceLines(finding) : []),
    '',
    ...(node === status.node ? [] : [`For the decisions about this port, run on ${node}: baton why ${shellWord(nic)}`]),
  ];
}

const MAC_USE_NOTES = {
  mac: '',
  wait: ' (being tested)',
  plain: " (does not work on this network, so the interface's own MAC address is used)",
} as const;

function macText({ mac, use }: NonNullable<NicStatus['macs']>[number], paint: Colorizer): string {
  return use === 'plain' ? paint.bad(`${mac}${MAC_USE_NOTES[use]}`) : `${mac}${MAC_USE_NOTES[use]}`;
}

/** Formats one NIC with the evidence for its health. */
export function nicDetailText(nic: NicStatus, status: NodeStatus, paint: Colorizer, isVerbose = false): string[] {
  const { now, nets } = status;
  const lines = [
    `${paint.bold(nic.name)}  ${nic.role} interface of network ${(nic.nets ?? [nic.net]).join(', ')}, ${nicHealthText(nic, paint)} for ${formatTimeSpan(now - nic.since)}${nic.poller && isVerbose ? ', sends poll frames' : ''}`,
    `  addresses      ${nic.carrying.length > 0 ? nic.carrying.join(' ') : paint.dim('none')}`,
    `  packets        ${formatCount(nic.rxPackets)} received, ${formatCount(nic.txPackets)} sent`,
  ];
  if (!nets.some(({ name, routed }) => routed && name === nic.net)) {
    lines.push(
      ...labeled('receives from', nicAgeList(nic.hears, paint)),
      ...labeled('received by', nicAgeList(nic.heardBy, paint)),
    );
  }
  if (nic.macs) lines.push(`  virtual MACs   ${nic.macs.map((mac) => macText(mac, paint)).join(', ')}`);
  lines.push(...bondRows(nic.ports, paint));
  lines.push(...linkRows(nic.link), ...labeled('paths', pathTable(`${status.node}/${nic.name}`, status, paint)));
  for (const [target, { answers, agoMs, note }] of Object.entries(nic.targets)) {
    const ago = agoMs === undefined ? '' : `, last reply ${formatTimeSpan(agoMs)} ago`;
    lines.push(
      `  ping target    ${target} ${answers ? 'answers' : paint.warn('does not answer')}${ago}${note === undefined ? '' : ` (${note})`}`,
    );
  }
  const readiness = readinessText(nic, status, paint);
  if (readiness !== null) lines.push(...labeled('standby', [readiness]));
  lines.push(...labeled('avoided', avoidancesOf(nic.name, status).map(avoidanceText).map(paint.warn)));
  if (nic.locked) lines.push(`  locked         ${paint.warn(`by ${nic.locked.owner}: ${nic.locked.reason}`)}`);
  return lines;
}

/** Formats what this node knows about a NIC of another node. */
export function peerNicDetailText(peer: PeerStatus, nic: string, status: NodeStatus, paint: Colorizer): string[] {
  const name = `${peer.node}/${nic}`;
  const reported = peer.health === 'alive' ? peer.nicHealth?.[nic] : undefined;
  const state = reported ? nicHealthText(reported, paint) : paint.warn(`unknown (${peer.node} does not report it now)`);
  return [
    `${paint.bold(name)}  ${state}`,
    ...bondRows(reported && peer.links?.[nic]?.bond?.members, paint),
    ...linkRows(peer.links?.[nic]),
    ...labeled('paths', pathTable(name, status, paint)),
    '',
    `For the decisions about this interface, run on ${peer.node}: baton why ${shellWord(nic)}`,
  ];
}

export function linksText({ status }: DaemonStatus, paint: Colorizer, isVerbose = false): string[] {
  return [
    ...status.nics.flatMap((nic, i) => [...(i > 0 ? [''] : []), ...nicDetailText(nic, status, paint, isVerbose)]),
    ...summarizeFaults(status).flatMap(({ text }) => ['', ...wrapWords(text).map(paint.bad)]),
  ];
}
