/** Renders the cluster as SVG, with its components, its cables, and marks on what has failed. */

import { markup, type Markup } from '../html/markup.js';
import type { PaletteColorName } from '../html/palette.js';
import { truncateToWidth, textWidthPx } from './chart.js';
import { diagramElementKey, type TopologyDiagramElement, type DiagramElementMark } from './diagram-element.js';
import type { ScenarioLayout, ScenarioLayoutNic } from './site-layout.js';
import { wideLayout, type Box, type CableLayout, type NicBox, type TopologyLayout } from './topology-layout.js';
import { narrowLayout } from './topology-narrow-layout.js';

export interface TopologyData {
  title: string;
  layout: ScenarioLayout;
  /** The marks on the components, keyed by `diagramElementKey`. */
  marks: ReadonlyMap<string, DiagramElementMark>;
  toneOf: (node: string) => PaletteColorName;
  /** Maps a node to the text that is shown under its name. */
  notes: Readonly<Record<string, string>>;
  /** Returns a NIC's color and the text under its name. If it is absent, the NIC has no color and shows its role. */
  nicState?: (node: string, nic: ScenarioLayoutNic) => NicState;
  /** Returns the CSS classes of a network's cables. If it is absent, all networks look alike. */
  netClasses?: (net: string) => string;
}

export interface NicState {
  tone: PaletteColorName;
  text: string;
}

type Point = readonly [number, number];

export function renderTopology(data: TopologyData, form: 'wide' | 'narrow' = 'wide'): Markup {
  const isNarrow = form === 'narrow';
  const plan = isNarrow ? narrowLayout(data.layout) : wideLayout(data.layout);
  const mark = (part: TopologyDiagramElement): DiagramElementMark | undefined =>
    data.marks.get(diagramElementKey(part));
  const badges: Markup[] = [];
  const addBadge = (at: Point, part: TopologyDiagramElement, crossed = false): void => {
    const found = mark(part);
    if (found && (crossed || found.badges.length > 0)) badges.push(badge(at, found, crossed));
  };
  for (const { node, card, from, to } of plan.cables) {
    addBadge(middle(from, to), { kind: 'cable', node, nic: card }, true);
  }
  for (const { name, from, to, bend } of plan.trunks) {
    addBadge([(from[0] + to[0]) / 2, (from[1] + to[1]) / 2 - bend], { kind: 'trunk', name }, true);
  }
  for (const { name, ...box } of plan.switches) addBadge(corner(box), { kind: 'switch', name });
  for (const { name, arbiter, ...box } of plan.clients) {
    addBadge(corner(box), { kind: 'client', name });
    if (arbiter) addBadge(corner(box), { kind: 'arbiter' });
    addBadge(corner(box), { kind: 'arbiter', name });
  }
  for (const box of plan.disks) addBadge(corner(box), { kind: 'arbiter' });
  for (const { name, nics, ...box } of plan.nodes) {
    addBadge(isNarrow ? corner(box) : [box.x + box.width, box.y + box.height / 2], { kind: 'node', name });
    for (const { nic, node, ...place } of nics) addBadge(corner(place), { kind: 'nic', node, nic: nic.name });
  }
  if (plan.serial) addBadge([middle(plan.serial.from, plan.serial.to)[0], plan.serial.y], { kind: 'serial' }, true);
  return markup`<div class="drawing" tabindex="0" role="region" aria-label="${data.title}"><svg class="topology" width="${plan.width}" height="${plan.height}" viewBox="0 0 ${plan.width} ${plan.height}" role="img" aria-label="${data.title}">
<g class="wires">${plan.clients.map(({ x, y, width, height, to }) => curve('cable plain', isNarrow ? [x, y + height / 2] : [x + width / 2, y + height], to, isNarrow))}
${plan.trunks.map((trunk) => trunkLine(trunk, mark({ kind: 'trunk', name: trunk.name })))}
${plan.cables.map((cable) => cableLine(cable, mark({ kind: 'cable', node: cable.node, nic: cable.card }), isNarrow, netClassesOf(cable, data)))}
${plan.serial ? serialLine(plan.serial, mark({ kind: 'serial' }), isNarrow) : null}</g>
${plan.clients.map((one) => guest(one, mark({ kind: 'client', name: one.name }) ?? (one.arbiter ? (mark({ kind: 'arbiter' }) ?? mark({ kind: 'arbiter', name: one.name })) : undefined)))}
${plan.disks.map((box) => disk(box, mark({ kind: 'arbiter' })))}
${plan.switches.map((one) => switchBox(one, mark({ kind: 'switch', name: one.name }), isNarrow))}
${plan.nodes.map((node) => nodeBox(node, data, mark, isNarrow))}
<g class="badges">${badges}</g></svg></div>`;
}

function stateOf(mark: DiagramElementMark | undefined): string {
  return mark?.state ?? 'whole';
}

function middle(a: Point, b: Point): Point {
  return [(a[0] + b[0]) / 2, (a[1] + b[1]) / 2];
}

function corner({ x, y, width }: Box): Point {
  return [x + width, y];
}

function curve(
  style: string,
  [x, y]: Point,
  [toX, toY]: Point,
  isSideways: boolean,
  title: Markup | null = null,
): Markup {
  const [bendX, bend] = isSideways ? [(toX - x) * 0.55, 0] : [0, (toY - y) * 0.55];
  return markup`<path class="${style}" d="M${x} ${y}C${x + bendX} ${y + bend} ${toX - bendX} ${toY - bend} ${toX} ${toY}">${title}</path>`;
}

function netClassesOf({ node, card }: CableLayout, { layout, netClasses }: TopologyData): string[] {
  const nics = layout.nodes.find(({ name }) => name === node)?.nics ?? [];
  const net = nics.find(({ cables }) => cables.some((cable) => cable.card === card))?.net ?? null;
  return net === null || netClasses === undefined ? [] : [netClasses(net)];
}

function cableLine(
  { node, card, switch: home, from, to }: CableLayout,
  mark: DiagramElementMark | undefined,
  isNarrow: boolean,
  netClasses: readonly string[],
): Markup {
  const title = `cable from ${node}.${card} to switch ${home}${mark ? `: ${mark.text}` : ''}`;
  return curve(['cable', stateOf(mark), ...netClasses].join(' '), from, to, isNarrow, markup`<title>${title}</title>`);
}

function trunkLine(
  { name, from, to, bend }: TopologyLayout['trunks'][number],
  mark: DiagramElementMark | undefined,
): Markup {
  const [x, y] = middle(from, to);
  const title = `trunk ${name}${mark ? `: ${mark.text}` : ''}`;
  const words =
    bend === 0 && to[0] - from[0] > 60 ? markup`<text x="${x}" y="${y + 22}" text-anchor="middle">trunk</text>` : null;
  return markup`<path class="trunk ${stateOf(mark)}" d="M${from[0]} ${from[1]}Q${x} ${y - 2 * bend} ${to[0]} ${to[1]}"><title>${title}</title></path>${words}`;
}

function serialLine(
  { from, to, y }: NonNullable<TopologyLayout['serial']>,
  mark: DiagramElementMark | undefined,
  isNarrow: boolean,
): Markup {
  const [x] = middle(from, to);
  const title = `serial line${mark ? `: ${mark.text}` : ''}`;
  return markup`<path class="serial ${stateOf(mark)}" d="M${from[0]} ${from[1]}V${y}H${to[0]}V${to[1]}"><title>${title}</title></path><text x="${isNarrow ? x + 44 : x}" y="${y + (isNarrow ? 4 : 14)}" text-anchor="middle">serial line</text>`;
}

function guest(
  { x, y, width, height, name, arbiter, addresses }: TopologyLayout['clients'][number],
  mark: DiagramElementMark | undefined,
): Markup {
  const shape = arbiter
    ? markup`<path class="box" d="M${x + 10} ${y}H${x + width - 10}L${x + width} ${y + height / 2}L${x + width - 10} ${y + height}H${x + 10}L${x} ${y + height / 2}Z"/>`
    : markup`<rect class="box" x="${x}" y="${y}" width="${width}" height="${height}" rx="${height / 2}"/>`;
  const kind = arbiter && name !== 'arbiter' ? `${name}: arbiter` : name;
  return markup`<g class="guest ${stateOf(mark)}"><title>${kind} ${addresses.join(', ')}${mark ? `: ${mark.text}` : ''}</title>${shape}
<text class="name" x="${x + width / 2}" y="${y + 17}" text-anchor="middle">${truncateToWidth(kind, width - 16)}</text><text class="small" x="${x + width / 2}" y="${y + 31}" text-anchor="middle">${truncateToWidth(addresses[0] ?? '', width - 14)}</text></g>`;
}

function disk(
  { x, y, width, height, number }: TopologyLayout['disks'][number],
  mark: DiagramElementMark | undefined,
): Markup {
  const [left, right] = [x + 24, x + width - 24];
  return markup`<g class="guest ${stateOf(mark)}"><title>shared disk, arbiter${mark ? `: ${mark.text}` : ''}</title>
<path class="box" d="M${left} ${y + 6}a${(right - left) / 2} 6 0 0 1 ${right - left} 0v${height - 12}a${(right - left) / 2} 6 0 0 1 ${left - right} 0z"/>
<text class="name" x="${x + width / 2}" y="${y + 22}" text-anchor="middle">disk ${number + 1}</text><text class="small" x="${x + width / 2}" y="${y + 34}" text-anchor="middle">arbiter</text></g>`;
}

function switchBox(
  { x, y, width, height, name, private: heart }: TopologyLayout['switches'][number],
  mark: DiagramElementMark | undefined,
  isUpright: boolean,
): Markup {
  const turn = isUpright ? markup` transform="rotate(-90 ${x + width / 2} ${y + height / 2})"` : null;
  return markup`<g class="switch ${stateOf(mark)}${heart ? ' private' : ''}"><title>switch ${name}${heart ? ', private network' : ''}${mark ? `: ${mark.text}` : ''}</title>
<rect class="box" x="${x}" y="${y}" width="${width}" height="${height}" rx="3"/><text class="name" x="${x + width / 2}" y="${y + height / 2 + 4}" text-anchor="middle"${turn}>${truncateToWidth(heart ? `${name} (private)` : name, (isUpright ? height : width) - 8)}</text></g>`;
}

function nodeBox(
  { x, y, width, height, name, nics }: TopologyLayout['nodes'][number],
  { toneOf, notes, nicState }: TopologyData,
  mark: (part: TopologyDiagramElement) => DiagramElementMark | undefined,
  isNarrow: boolean,
): Markup {
  const textY = isNarrow ? y - 36 : y;
  const own = mark({ kind: 'node', name });
  const note = notes[name];
  return markup`<g class="node ${stateOf(own)} ${toneOf(name)}"><title>node ${name}${own ? `: ${own.text}` : ''}</title>
<rect class="box" x="${x}" y="${y}" width="${width}" height="${height}" rx="8"/>
<text class="name" x="${x + width / 2}" y="${textY + (note === undefined ? 66 : 60)}" text-anchor="middle">${truncateToWidth(name, (width - 12) / 1.25)}</text>
${note === undefined ? null : markup`<text class="small" x="${x + width / 2}" y="${textY + 76}" text-anchor="middle">${truncateToWidth(note, width - 12)}</text>`}</g>
${nics.map((box) => nicBox(box, mark({ kind: 'nic', node: name, nic: box.nic.name }), nicState?.(name, box.nic)))}${isNarrow ? null : nics.map(portLabel)}`;
}

/** Names the switch port at the NIC's end of the cable, where there is more room than on the switch. */
function portLabel({ x, y, width, height, nic }: NicBox): Markup | null {
  const ports = nic.cables.flatMap(({ port }) => port ?? []).join(', ');
  if (ports === '') return null;
  return markup`<text class="small port-label" x="${x + width / 2}" y="${nic.private ? y + height + 13 : y - 5}" text-anchor="middle"><title>switch port ${ports}</title>${truncateToWidth(ports, width + 6)}</text>`;
}

function nicBox(
  { x, y, width, height, nic, node }: NicBox,
  mark: DiagramElementMark | undefined,
  state?: NicState,
): Markup {
  const words = [nic.net === null ? null : `network ${nic.net}`, nic.role].filter((word) => word !== null);
  const made = nic.cables.some(({ card }) => card !== nic.name)
    ? ` (made of ${nic.cables.map(({ card }) => card).join(', ')})`
    : '';
  return markup`<g class="nic ${nic.role ?? 'alone'} ${stateOf(mark)}${state ? ` ${state.tone}` : ''}"><title>interface ${nic.name}${made} on ${node}, ${words.join(', ') || 'not in the configuration file'}${mark ? `: ${mark.text}` : ''}</title>
<rect class="box" x="${x}" y="${y}" width="${width}" height="${height}" rx="4"/>
<text class="name" x="${x + width / 2}" y="${y + 15}" text-anchor="middle">${truncateToWidth(nic.name, width - 6)}</text><text class="small" x="${x + width / 2}" y="${y + 28}" text-anchor="middle">${state?.text ?? nic.role ?? 'unused'}</text></g>`;
}

/** The maximum number of badges on one component. The tooltip lists all of them. */
const BADGES_MAX = 4;

function badge([x, y]: Point, { state, badges, text }: DiagramElementMark, crossed: boolean): Markup {
  const words = badges.length > BADGES_MAX ? `${badges.slice(0, BADGES_MAX - 1).join(' ')} …` : badges.join(' ');
  const width = Math.max(18, textWidthPx(words) * 1.12 + 9);
  const cross = crossed ? markup`<path class="cross" d="M${x - 6} ${y - 6}l12 12m0 -12l-12 12"/>` : null;
  if (badges.length === 0) return markup`<g class="badge ${state}"><title>${text}</title>${cross}</g>`;
  const left = crossed ? x + 10 : x - width / 2 - 4;
  return markup`<g class="badge ${state}"><title>${text}</title>${cross}<rect x="${left}" y="${y - 9}" width="${width}" height="18" rx="${state === 'single' ? 0 : 9}"/><text x="${left + width / 2}" y="${y + 4}" text-anchor="middle">${words}</text></g>`;
}
