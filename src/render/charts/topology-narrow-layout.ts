/**
 * Lays out the topology diagram for a phone. Clients and nodes form one column. The public switches are vertical bars
 * on its left, and the private switches are on its right, so the drawing grows only in height.
 */

import type { ScenarioLayout, ScenarioLayoutNic } from './site-layout.js';
import type { Box, CableLayout, NicBox, TopologyLayout } from './topology-layout.js';

const WIDTH = 344;
const MARGIN = 12;
const SWITCH = { width: 28, gap: 36, heightMin: 110 };
const COLUMN = { x: 92, width: 172 };
const NIC = { width: 76, height: 34, gap: 8 };
const GUEST = { width: 116, height: 40, gap: 12 };
/** The top of a node's box holds its name and its note. */
const NODE = { headHeight: 50, gap: 28 };

export function narrowLayout(layout: ScenarioLayout): TopologyLayout {
  const guestBox = (i: number): Box => ({
    x: COLUMN.x + (COLUMN.width - GUEST.width) / 2,
    y: MARGIN + i * (GUEST.height + GUEST.gap),
    width: GUEST.width,
    height: GUEST.height,
  });
  const nodesY = guestBox(layout.clients.length + layout.disks).y;
  const nodes = nodeColumn(layout, nodesY);
  const bottom = Math.max(nodesY, ...nodes.map(({ y, height }) => y + height));
  const side = (isPrivate: boolean): ScenarioLayout['switches'] =>
    layout.switches.filter((one) => one.private === isPrivate);
  const switches = [
    ...switchColumn(side(false), MARGIN, MARGIN, bottom),
    ...switchColumn(side(true), WIDTH - MARGIN - SWITCH.width, nodesY, bottom),
  ];
  const clients = layout.clients.map(({ name, arbiter, addresses, switch: at }, i) => {
    const box = guestBox(i);
    const home = switches.find((one) => one.name === at);
    const middle = box.y + box.height / 2;
    const to: [number, number] = home ? plugOf(home, middle) : [box.x, middle];
    return { name, arbiter, addresses, ...box, to };
  });
  return {
    isNarrow: true,
    width: WIDTH,
    height: Math.max(bottom, ...switches.map(({ y, height }) => y + height)) + MARGIN,
    nodes,
    switches,
    clients,
    disks: Array.from({ length: layout.disks }, (_, i) => ({ number: i, ...guestBox(clients.length + i) })),
    cables: cablesOf(nodes, switches),
    trunks: trunksOf(layout, switches),
    serial: serialLine(nodes.filter(({ name }) => layout.serial.includes(name))),
  };
}

function nodeColumn({ nodes }: ScenarioLayout, top: number): TopologyLayout['nodes'] {
  let y = top;
  return nodes.map(({ name, nics }) => {
    const stack = (some: ScenarioLayoutNic[], x: number): NicBox[] =>
      some.map((nic, i) => ({
        nic,
        node: name,
        x,
        y: y + NODE.headHeight + i * (NIC.height + NIC.gap),
        width: NIC.width,
        height: NIC.height,
      }));
    const [left, right] = [nics.filter((nic) => !nic.private), nics.filter((nic) => nic.private)];
    const height = NODE.headHeight + Math.max(left.length, right.length) * (NIC.height + NIC.gap);
    const boxes = [...stack(left, COLUMN.x), ...stack(right, COLUMN.x + COLUMN.width - NIC.width)];
    const node = { name, ...COLUMN, y, height, nics: boxes };
    y += height + NODE.gap;
    return node;
  });
}

/** Lays out the switches of one side, which share its height equally. */
function switchColumn(
  all: ScenarioLayout['switches'],
  x: number,
  top: number,
  bottom: number,
): TopologyLayout['switches'] {
  const height = Math.max(SWITCH.heightMin, (bottom - top + SWITCH.gap) / all.length - SWITCH.gap);
  return all.map((one, i) => ({ ...one, x, y: top + i * (height + SWITCH.gap), width: SWITCH.width, height }));
}

/** Returns the point on the inner edge of the switch that is nearest to the wanted height. */
function plugOf({ x, y, width, height }: Box, wanted: number): [number, number] {
  return [x < COLUMN.x ? x + width : x, Math.min(y + height - 10, Math.max(y + 10, wanted))];
}

function cablesOf(nodes: TopologyLayout['nodes'], switches: TopologyLayout['switches']): CableLayout[] {
  return nodes
    .flatMap(({ nics }) => nics)
    .flatMap(({ node, nic, x, y, width, height }) =>
      nic.cables.flatMap(({ card, switch: name }, i): CableLayout[] => {
        const home = switches.find((one) => one.name === name);
        if (home === undefined) return [];
        const level = y + (height * (i + 1)) / (nic.cables.length + 1);
        const from: [number, number] = [home.x < x ? x : x + width, level];
        return [{ node, card, switch: name, from, to: plugOf(home, level) }];
      }),
    );
}

/** A trunk runs down from one switch to the other, and behind any switch that lies between them. */
function trunksOf({ trunks }: ScenarioLayout, switches: TopologyLayout['switches']): TopologyLayout['trunks'] {
  return trunks.flatMap(({ name, ends }): TopologyLayout['trunks'] => {
    const [upper, lower] = switches.filter((one) => ends.includes(one.name));
    if (!upper || !lower) return [];
    const from: [number, number] = [upper.x + upper.width / 2, upper.y + upper.height];
    return [{ name, from, to: [lower.x + lower.width / 2, lower.y], bend: 0 }];
  });
}

/**
 * Lays out the serial line, which runs down from the first of its nodes to the last. `y` is the middle of the gap below
 * the first one.
 */
function serialLine(ends: TopologyLayout['nodes']): TopologyLayout['serial'] {
  if (ends.length < 2) return null;
  const [first, last] = [ends[0]!, ends.at(-1)!];
  const [x, top] = [COLUMN.x + COLUMN.width / 2, first.y + first.height];
  return { from: [x, top], to: [x, last.y], y: top + NODE.gap / 2 };
}
