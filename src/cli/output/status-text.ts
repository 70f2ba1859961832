/**
 * Formats the text output of `baton status`: first the verdict or the problems, then the cluster, then the NICs and networks of this
 * node. On a terminal, the packages and the nodes follow the verdict, and healthy details are left out if they do not fit. A
 * cluster without packages has one table instead, with the interfaces of all hosts.
 */

import type { DaemonStatus } from '../../core/reporting/daemon-status.js';
import type { MembershipStatus, NicStatus, NodeStatus } from '../../core/status.js';
import { absentFarNode } from '../../render/diagnosis/cable-ends.js';
import { diagnose, type Problem } from '../../render/diagnosis/diagnose.js';
import {
  clusterText,
  membershipText,
  nodeTable,
  packageNotes,
  packageTable,
  peerStandbyNotes,
} from '../../render/text/cluster-text.js';
import type { Colorizer } from '../../render/text/colors.js';
import { foreignFrameCounts } from '../../render/text/foreign-frames.js';
import { hostTable } from '../../render/text/host-table.js';
import { bondPortText, nicHealthText, readinessText } from '../../render/text/links-text.js';
import { fitsWidth, formatTable, visibleWidth } from '../../render/text/table.js';
import { formatCount, formatPacketRate, formatTimeSpan } from '../../render/text/words.js';
import { LINE_WIDTH, wrapProse, wrapTableRow } from '../../render/text/wrap.js';
import { configStatusText } from './config-status-text.js';
import { keyRotationText } from './keys-text.js';
import { LABEL_WIDTH, problemHeadline, problemsText } from './problem-text.js';
import { mergeSilentNodes } from './silent-nodes.js';
import { verdictText } from './verdict-text.js';

/** The usual scheduling delay is about 1 ms. The 99th percentile is shown without `--verbose` if it exceeds this. */
const NORMAL_DELAY_MS = 50;

function notes(nic: NicStatus, status: NodeStatus, paint: Colorizer, isVerbose: boolean): string {
  const parts: string[] = [];
  const absent = absentFarNode(status, { ...nic, node: status.node, nic: nic.name });
  if (absent !== undefined) parts.push(`expected if ${absent}, at the other end, is off`);
  if (nic.locked) {
    const until = nic.locked.until === undefined ? '' : `, ${formatTimeSpan(nic.locked.until - status.now)} left`;
    parts.push(paint.warn(`locked by ${nic.locked.owner} (${nic.locked.reason}${until})`));
  }
  const readiness = readinessText(nic, status, paint);
  if (readiness !== null) parts.push(readiness);
  for (const port of nic.ports ?? []) parts.push(`port ${bondPortText(port, paint)}`);
  for (const [target, { answers, note }] of Object.entries(nic.targets)) {
    const how = note === undefined ? '' : ` (${note})`;
    parts.push(answers ? `ping target ${target} answers` : paint.warn(`ping target ${target} does not answer${how}`));
  }
  if (nic.poller && isVerbose) parts.push(paint.dim('sends poll frames'));
  return parts.join(', ');
}

/**
 * Formats the table of NICs. If its lines would be longer than `width`, each NIC's notes move to a separate line below
 * it.
 */
function nicTable({ status }: DaemonStatus, paint: Colorizer, width: number, isVerbose: boolean): string[] {
  const columns = [
    { title: 'NETWORK' },
    { title: 'NIC' },
    { title: 'ROLE' },
    { title: 'HEALTH' },
    { title: 'SINCE', align: 'right' as const },
    { title: 'RX PKT/S', align: 'right' as const },
    { title: 'TX PKT/S', align: 'right' as const },
    { title: 'ADDRESSES' },
    { title: 'NOTES' },
  ];
  const rate = (value: number | undefined): string => {
    if (value === undefined) return paint.dim('-');
    return value === 0 ? paint.warn('0') : formatPacketRate(value);
  };
  let lastNet = '';
  const rows = status.nics.map((nic) => {
    const nets = (nic.nets ?? [nic.net]).join(', ');
    const net = nets === lastNet ? '' : nets;
    lastNet = nets;
    return [
      net,
      nic.name,
      nic.role,
      nicHealthText(nic, paint),
      formatTimeSpan(status.now - nic.since),
      rate(nic.packetsPerSecond?.rx),
      rate(nic.packetsPerSecond?.tx),
      nic.carrying.length > 0 ? paint.bold(nic.carrying.join(' ')) : paint.dim('-'),
      notes(nic, status, paint, isVerbose),
    ];
  });
  const lines = formatTable(columns, rows, paint.dim);
  const heading = `Interfaces of ${status.node} (this node):`;
  if (fitsWidth(lines, width)) return [heading, ...lines];
  const [titles, ...short] = formatTable(
    columns.slice(0, -1),
    rows.map((row) => row.slice(0, -1)),
    paint.dim,
  );
  const indent = ' '.repeat(2 + Math.max(...status.nics.map(({ net }) => visibleWidth(net)), visibleWidth('NETWORK')));
  return [
    heading,
    titles!,
    ...short.flatMap((line, i) => [line, ...(rows[i]!.at(-1) === '' ? [] : [`${indent}  ${rows[i]!.at(-1)!}`])]),
  ];
}

function netTable({ status }: DaemonStatus, paint: Colorizer): string[] {
  const columns = [
    { title: 'NETWORK' },
    { title: 'ACTIVE NIC' },
    { title: 'POLLING' },
    { title: 'NIC FAILOVERS', align: 'right' as const },
  ];
  const rows = status.nets.map((net) => [
    net.name,
    net.carrier === undefined ? paint.dim('-') : `${net.carrier}${net.switching ? paint.warn(' (switching)') : ''}`,
    net.polling === 'full' ? paint.warn('full') : 'light',
    formatCount(net.switches),
  ]);
  return [`Networks of ${status.node} (this node):`, ...formatTable(columns, rows, paint.dim)];
}

function daemonText({ version, uptimeMs, lateness }: DaemonStatus, paint: Colorizer, isVerbose: boolean): string[] {
  const isLate = lateness.p99Ms > NORMAL_DELAY_MS;
  const text = `batond ${version}, up ${formatTimeSpan(uptimeMs)}; scheduling delay ${lateness.p99Ms.toFixed(1)} ms (p99), ${lateness.maxMs.toFixed(1)} ms (max)`;
  return isLate ? [paint.warn(text)] : isVerbose ? [paint.dim(text)] : [];
}

interface StatusTextOptions {
  /** The number of columns of the terminal. */
  width?: number;
  /** The number of its rows. A terminal of unknown size reports 0 rows, and gets the same text as a pipe. */
  height?: number;
  isVerbose?: boolean;
  omitsProblems?: boolean;
}

function rowsOnScreen(lines: readonly string[], width: number): number {
  return lines.reduce((rows, line) => rows + Math.max(1, Math.ceil(visibleWidth(line) / width)), 0);
}

function problemsReminder(problems: readonly Problem[], paint: Colorizer, width: number): string[] {
  if (problems.length === 0) return [];
  const more = problems.length === 1 ? 'the details' : `all ${problems.length} problems`;
  return [
    ...problemHeadline(problems[0]!, paint, width),
    `${' '.repeat(LABEL_WIDTH)}For ${more}, see above, or run: baton status --check`,
  ];
}

function identityText({ status, shadow }: DaemonStatus, paint: Colorizer): string {
  const mode = shadow ? paint.warn(' (shadow mode: monitors only, changes nothing)') : '';
  return `${paint.bold(`cluster ${status.cluster}, node ${status.node}`)}${mode}`;
}

function ignoredFramesText({ dropped }: NodeStatus, paint: Colorizer): string[] {
  const ignored = foreignFrameCounts(dropped).map((it) => `${formatCount(it.count)} ${it.text}`);
  if (ignored.length === 0) return [];
  return [paint.warn(`Poll frames ignored since batond started: ${ignored.join(', ')}. For advice, run: baton doctor`)];
}

export function statusText(daemon: DaemonStatus, paint: Colorizer, options: StatusTextOptions = {}): string[] {
  const { width = Infinity, height, isVerbose = false, omitsProblems = false } = options;
  if (daemon.status.packages.length === 0) return monitorText(daemon, paint, options);
  if (height && width) return screenText(daemon, paint, { width, height, isVerbose, omitsProblems });
  const { status } = daemon;
  const problems = mergeSilentNodes(status, diagnose(status));
  const ignored = ignoredFramesText(status, paint);
  return [
    ...(problems.length === 0 && !daemon.shadow ? verdictText(status, paint) : []),
    ...(omitsProblems ? [] : problemsText(problems, paint, Infinity, isVerbose)),
    identityText(daemon, paint),
    ...daemonText(daemon, paint, isVerbose),
    ...configStatusText(daemon, paint, isVerbose),
    ...clusterText(daemon, paint, isVerbose),
    ...keyRotationText(status.keys, status.node, paint),
    '',
    ...nicTable(daemon, paint, width, isVerbose),
    '',
    ...netTable(daemon, paint),
    ...(ignored.length > 0 ? ['', ...ignored] : []),
  ];
}

function monitorText(daemon: DaemonStatus, paint: Colorizer, options: StatusTextOptions): string[] {
  const { height, isVerbose = false, omitsProblems = false } = options;
  const width = options.width || LINE_WIDTH;
  const { status, shadow } = daemon;
  const problems = mergeSilentNodes(status, diagnose(status));
  const prose = (lines: readonly string[]): string[] => lines.flatMap((line) => wrapProse('', line, width));
  const body = joinSections([
    hostTable(status, paint, width),
    prose([
      ...(shadow || isVerbose ? [identityText(daemon, paint)] : []),
      ...daemonText(daemon, paint, isVerbose),
      ...configStatusText(daemon, paint, isVerbose),
      ...keyRotationText(status.keys, status.node, paint),
    ]),
    ...(isVerbose ? [nicTable(daemon, paint, width, isVerbose), netTable(daemon, paint)] : []),
    prose(ignoredFramesText(status, paint)),
  ]);
  const lines = [
    ...(problems.length === 0 && !shadow ? verdictText(status, paint, width) : []),
    ...(omitsProblems ? [] : problemsText(problems, paint, width, isVerbose)),
    ...body,
  ];
  const scrolls = height !== undefined && height > 0 && rowsOnScreen(lines, width) >= height;
  return joinSections([lines, scrolls && !omitsProblems ? problemsReminder(problems, paint, width) : []]);
}

function joinSections(sections: readonly string[][]): string[] {
  return sections.filter((lines) => lines.length > 0).flatMap((lines, i) => (i === 0 ? lines : ['', ...lines]));
}

/** What a terminal does without, in this order, until the text fits. A part that shows anything unusual is kept. */
const OMISSIONS = ['networks', 'package notes', 'interfaces', 'membership', 'blank lines'] as const;
type Omission = (typeof OMISSIONS)[number];

function screenText(daemon: DaemonStatus, paint: Colorizer, screen: Required<StatusTextOptions>): string[] {
  const { width, height, isVerbose, omitsProblems } = screen;
  const problems = mergeSilentNodes(daemon.status, diagnose(daemon.status));
  const verdict = problems.length === 0 && !daemon.shadow ? verdictText(daemon.status, paint, width) : [];
  const top = [...verdict, ...(omitsProblems ? [] : problemsText(problems, paint, width, isVerbose))];
  const textWithout = (omitted: readonly Omission[]): string[] => {
    const lines = [...top, ...screenBody(daemon, paint, screen, omitted)];
    return omitted.includes('blank lines') ? lines.filter((line) => line !== '') : lines;
  };
  for (let count = 0; count <= (isVerbose ? 0 : OMISSIONS.length); count++) {
    const lines = textWithout(OMISSIONS.slice(0, count));
    // The shell's prompt takes one row.
    if (rowsOnScreen(lines, width) < height) return lines;
  }
  // The top scrolls away, so the verdict is repeated at the end.
  const lines = textWithout(isVerbose ? [] : OMISSIONS.filter((it) => it !== 'blank lines'));
  const reminder = [
    ...verdict.filter((line) => line !== ''),
    ...(omitsProblems ? [] : problemsReminder(problems, paint, width)),
  ];
  return reminder.length > 0 ? [...lines, '', ...reminder] : lines;
}

/** Formats everything below the verdict and the problems. */
function screenBody(
  daemon: DaemonStatus,
  paint: Colorizer,
  { width, isVerbose }: Required<StatusTextOptions>,
  omitted: readonly Omission[],
): string[] {
  const { status } = daemon;
  const { membership } = status;
  const prose = (lines: readonly string[]): string[] => lines.flatMap((line) => wrapProse('', line, width));
  const table = (rows: readonly string[]): string[] => rows.flatMap((row) => wrapTableRow(row, width));
  const tableWidth = isVerbose ? Infinity : width;
  const showsMembership = membership !== null && !(omitted.includes('membership') && isSettled(status, membership));
  const showsNics = !(omitted.includes('interfaces') && status.nics.every(isHealthyNic));
  const showsNets = !(omitted.includes('networks') && status.nets.every(({ switching }) => !switching));
  const hint = omitted.length > 0 ? paint.dim(' (add --verbose for more details)') : '';
  const sections = [
    [
      ...table(packageTable(status, paint, tableWidth)),
      ...prose(packageNotes(status, paint, omitted.includes('package notes'))),
    ],
    status.peers.length > 0
      ? [...table(nodeTable(status, paint, tableWidth)), ...prose(peerStandbyNotes(status, paint))]
      : [],
    prose([
      `${identityText(daemon, paint)}${hint}`,
      ...daemonText(daemon, paint, isVerbose),
      ...configStatusText(daemon, paint, isVerbose),
      ...(showsMembership ? membershipText(status, membership, paint, isVerbose) : []),
      ...keyRotationText(status.keys, status.node, paint),
    ]),
    showsNics ? table(nicTable(daemon, paint, width, isVerbose)) : [],
    showsNets ? netTable(daemon, paint) : [],
    prose(ignoredFramesText(status, paint)),
  ];
  return joinSections(sections);
}

function isHealthyNic({ health, reason, locked, ready, targets }: NicStatus): boolean {
  const isPlainlyUp = health === 'up' && reason === undefined;
  return isPlainlyUp && !locked && ready?.ok !== false && Object.values(targets).every(({ answers }) => answers);
}

function isSettled({ gate, node, packages }: NodeStatus, membership: MembershipStatus): boolean {
  const { coordinator, quorum, leaseLeftMs, arbiter, fences, previousVoters } = membership;
  const isBlocked = gate === 'closed' && packages.some((pkg) => pkg.node === node && pkg.addresses.length > 0);
  const isChanging = fences.length > 0 || previousVoters !== undefined;
  const hasLease = coordinator !== null && quorum && leaseLeftMs !== null;
  return hasLease && arbiter?.reachable !== false && !isBlocked && !isChanging;
}
