/**
 * Renders the networks as switches with their ports, and marks the faulty cable, trunk, switch or ping target. baton does
 * not know how the switches are connected to each other, so each has an uplink to one backbone.
 */

import { pingTargetsOf } from '../../../base/configured/routed.js';
import type { FaultPlace } from '../../../core/reporting/link-status.js';
import { isNodeOnline } from '../../../render/alarm/heard.js';
import { markup, type Markup } from '../../../render/html/markup.js';
import { portStateLabel } from '../../../render/text/bond-words.js';
import type { NetworkSegment } from '../../../simulation/what-if/wiring.js';
import { nicDisplayState, nicHealthAndReason, nodeDisplayState, type ConsoleSnapshot } from '../snapshot.js';
import { compareNames } from '../wiring.js';
import { bondPortsOf, portMark, faultMarks, isActiveNic, switchesOfSides, type FaultMark } from './link-marks.js';
import { netLabel } from './net-style.js';
import { cablesOfNic } from './topology-model.js';

/** With more switches than this, they are below each other even on a wide screen. */
const MAX_SWITCHES_IN_A_ROW = 3;
/** The switch is on the left of a cable, and the NIC on the right. */
const ARROWS = { sends: '← ', receives: '→ ', both: '' } as const;

interface Port {
  /** The NIC, as `node/nic`. */
  nic: string;
  /** The device that has the cable: the NIC itself, or a port of its bond. */
  device: string;
  name: string | undefined;
}

interface DrawnSwitch {
  name: string;
  /** Whether LLDP or the configuration file names the switch. */
  isKnown: boolean;
  ports: Port[];
  /** The marks on its link to the backbone, and on the backbone from there to the next switch. */
  uplink?: FaultMark;
  onward?: FaultMark;
}

export function portDiagram(snapshot: ConsoleSnapshot): Markup {
  const { segments } = snapshot.wiring;
  const all = faultMarks(snapshot);
  return markup`${segments.map((segment) => {
    const marks = all.filter(({ net }) => segment.nets.includes(net));
    const switches = markTrunks(switchesOf(snapshot, segment), marks);
    const stops = [
      targetStop(snapshot, segment, marks),
      switches.map((drawn, i) => switchStop(snapshot, drawn, marks, i === switches.length - 1)),
    ];
    const labels = segment.nets.map((net, i) => markup`${i > 0 ? ', ' : ''}${netLabel(snapshot.cluster, net)}`);
    const heading = segments.length > 1 ? markup`<h3>Network ${labels}</h3>` : null;
    return markup`<div class="segment" data-key="${segment.nets[0]!}">${heading}<div class="stops${switches.length <= MAX_SWITCHES_IN_A_ROW ? ' few' : ''}">${stops}</div></div>`;
  })}`;
}

function switchesOf(snapshot: ConsoleSnapshot, { bridges }: NetworkSegment): DrawnSwitch[] {
  const { cluster, attachments } = snapshot;
  const switches = new Map<string, DrawnSwitch>();
  for (const bridge of bridges) {
    for (const nic of bridge.nics.map((name) => name.replace('.', '/'))) {
      const [node = '', owner = ''] = nic.split('/');
      for (const { switch: name, port, card } of cablesOfNic(snapshot, node, owner)) {
        const isKnown = attachments.has(nic) || Object.hasOwn(cluster.switches ?? {}, name);
        switches.getOrInsert(name, { name, isKnown, ports: [] }).ports.push({ nic, device: card, name: port });
      }
    }
  }
  for (const { ports } of switches.values()) {
    ports.sort((a, b) => compareNames(a.name ?? '', b.name ?? '') || compareNames(a.nic, b.nic));
  }
  return [...switches.values()].sort((a, b) => compareNames(a.name, b.name));
}

/**
 * Marks the uplink of a switch that a trunk separates from several others. Any other trunk is a part of the backbone, so
 * the switches are returned in an order in which its two sides meet there.
 */
function markTrunks(switches: DrawnSwitch[], marks: readonly FaultMark[]): DrawnSwitch[] {
  const homes = (nic: string): string[] =>
    switches.filter(({ ports }) => ports.some((port) => port.nic === nic)).map(({ name }) => name);
  let ordered: DrawnSwitch[] | undefined;
  for (const mark of marks) {
    if (mark.place.kind !== 'trunk') continue;
    const [fewer = [], more = []] = switchesOfSides(mark.place.sides, homes)
      .map((names) => switches.filter(({ name }) => names.includes(name)))
      .sort((a, b) => a.length - b.length);
    if (fewer.length === 0) continue;
    if (fewer.length === 1 && more.length > 1) {
      fewer[0]!.uplink ??= mark;
    } else if (ordered !== undefined) {
      for (const drawn of fewer) drawn.uplink ??= { ...mark, isPossible: true };
    } else {
      const [first, second] = switches.indexOf(fewer[0]!) < switches.indexOf(more[0]!) ? [fewer, more] : [more, fewer];
      first.at(-1)!.onward = mark;
      ordered = [...new Set([...first, ...second, ...switches])];
    }
  }
  return ordered ?? switches;
}

const findMark = (marks: readonly FaultMark[], isAt: (place: FaultPlace) => boolean): FaultMark | undefined =>
  marks.find(({ place }) => isAt(place));

function markClasses(mark: FaultMark | undefined): string {
  return mark === undefined ? '' : ` marked ${mark.state}${mark.isPossible ? ' possible' : ''}`;
}

function flag(mark: FaultMark | undefined, prefix = ''): Markup | null {
  return mark ? markup`<span class="flag-label" title="${mark.text}">${prefix}${mark.label}</span>` : null;
}

function wire(kind: string, mark?: FaultMark, prefix = ''): Markup {
  return markup`<span class="wire ${kind}${markClasses(mark)}">${flag(mark, prefix)}</span>`;
}

function targetStop(snapshot: ConsoleSnapshot, { nets }: NetworkSegment, marks: readonly FaultMark[]): Markup | null {
  const { cluster, daemon } = snapshot;
  const addresses = nets.flatMap((net) => pingTargetsOf(cluster, daemon.status.node, net).map((it) => it.address));
  if (addresses.length === 0) return null;
  const targets = [...new Set(addresses)].map((address) => {
    const mark = findMark(marks, (place) => place.kind === 'target' && place.target === address);
    return markup`<div data-key="${address}" class="target${markClasses(mark)}"><span class="endpoint${mark ? '' : ' plain'}"><b>${address}</b><small>ping target</small></span>${flag(mark)}</div>`;
  });
  // The switch of a ping target is unknown, so its wires are only sketched.
  const mark = targets.length === 1 ? findMark(marks, ({ kind }) => kind === 'target') : undefined;
  const sketch = (kind: string): Markup => markup`<span class="wire ${kind} sketched${markClasses(mark)}"></span>`;
  return markup`<div class="stop">${sketch('uplink')}${sketch('onward')}<div class="targets">${targets}</div></div>`;
}

function switchStop(
  snapshot: ConsoleSnapshot,
  { name, isKnown, ports, uplink, onward }: DrawnSwitch,
  marks: readonly FaultMark[],
  isLast: boolean,
): Markup {
  const mark = findMark(
    marks,
    (place) => place.kind === 'network' || (place.kind === 'switch' && place.switch === name),
  );
  const title = isKnown
    ? markup`<b title="switch ${name}">${name}</b>`
    : markup`<span title="LLDP or the key &quot;switches&quot; would name it">unknown switch</span>`;
  return markup`<div class="stop" data-key="${name}">${wire('uplink', uplink)}${isLast ? null : wire('onward', onward)}<div class="chassis"><div class="switch-name${markClasses(mark)}">${title}${flag(mark)}</div>${ports.map((port) => portRow(snapshot, port, marks))}</div></div>`;
}

function portRow(snapshot: ConsoleSnapshot, { nic, device, name = '' }: Port, marks: readonly FaultMark[]): Markup {
  const { status } = snapshot.daemon;
  const [node = '', card = ''] = nic.split('/');
  const member = bondPortsOf(snapshot, node, card).find((it) => it.nic === device);
  const memberNote = member ? markup` <small>${device} ${portStateLabel(member)}</small>` : null;
  const mark =
    (member && portMark(member)) ?? findMark(marks, (place) => place.kind === 'interface' && place.nic === nic);
  const nodeMark = findMark(marks, (place) => place.kind === 'node' && place.nics.includes(nic));
  const hasStandby = snapshot.cluster.nodes
    .find((it) => it.name === node)!
    .nets.some(({ primary, standby }) => standby.length > 0 && [primary, ...standby].includes(card));
  const isActive = hasStandby && member?.state !== 'backup' && isActiveNic(snapshot, node, card);
  const state = nicDisplayState(nicHealthAndReason(status, node, card));
  // A silent node may work well behind a fault, so it is red only if the fault may be the node itself.
  const silence =
    nodeMark?.label ??
    (nodeDisplayState(status, node).text === 'offline' ? 'silent' : nodeDisplayState(status, node).text);
  const note = !isNodeOnline(status, node) ? silence : state.tone !== 'good' ? state.short : isActive ? 'active' : '';
  const arrow = mark?.place.kind === 'interface' && mark.state !== 'slow' ? ARROWS[mark.place.direction] : '';
  return markup`<div class="port" data-key="${member ? `${nic}/${device}` : nic}"><span class="port-name${markClasses(mark)}" title="${name}"><bdi>${name}</bdi></span>${wire(isActive && !mark ? 'patch active' : 'patch', mark, arrow)}<span class="endpoint${markClasses(nodeMark) || ` ${state.tone}`}" title="${nodeMark?.text ?? `${nic}: ${state.text}`}"><b>${node}</b>/<wbr>${card}${note === '' ? null : markup` <small>${note}</small>`}${memberNote}</span></div>`;
}
