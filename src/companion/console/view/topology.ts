/**
 * Renders the diagram of the cluster, with marks on the parts that are currently broken. A small cluster with packages has
 * the same diagram as the HTML reports, which is about nodes. Any other has the diagram of switch ports.
 */

import { isNodeOnline } from '../../../render/alarm/heard.js';
import {
  diagramElementKey,
  type TopologyDiagramElement,
  type DiagramElementMark,
} from '../../../render/charts/diagram-element.js';
import type { ScenarioLayout } from '../../../render/charts/site-layout.js';
import { renderTopology, type TopologyData } from '../../../render/charts/topology.js';
import { markup, type Markup } from '../../../render/html/markup.js';
import { pluralize } from '../../../render/text/words.js';
import {
  hasFewNodes,
  nicDisplayState,
  nicHealthAndReason,
  nodeDisplayState,
  type ConsoleSnapshot,
} from '../snapshot.js';
import { bondPortsOf, portMark, faultMarks, isActiveNic, switchesOfSides, type FaultMark } from './link-marks.js';
import { netClasses, netLabel } from './net-style.js';
import { portDiagram } from './port-diagram.js';
import { buildTopologyModel } from './topology-model.js';
import { statusChip, nodeDisplayColor } from './widgets.js';

export function topologyView(snapshot: ConsoleSnapshot): Markup {
  if (snapshot.cluster.packages.length === 0) return portDiagram(snapshot);
  if (hasFewNodes(snapshot.cluster)) return nodeDiagram(snapshot);
  return markup`<details class="cabling"><summary>${switchChips(snapshot)} <span class="muted">Show the topology</span></summary>${portDiagram(snapshot)}</details>`;
}

function nodeDiagram(snapshot: ConsoleSnapshot): Markup {
  const { status } = snapshot.daemon;
  const layout = buildTopologyModel(snapshot);
  const data: TopologyData = {
    title: 'Topology of switches, nodes and interfaces',
    layout,
    marks: partMarks(snapshot, layout),
    toneOf: (node) => (isNodeOnline(status, node) ? nodeDisplayColor(snapshot, node) : 'quiet'),
    // A node that is not online has its state in a badge, and needs no note.
    notes: Object.fromEntries(
      layout.nodes.filter(({ name }) => isNodeOnline(status, name)).map(({ name }) => [name, nodeNote(snapshot, name)]),
    ),
    netClasses: (net) => netClasses(snapshot.cluster, net),
    nicState: (node, { name, role }) => {
      const { tone, short } = nicDisplayState(nicHealthAndReason(status, node, name));
      if (isActiveNic(snapshot, node, name) && tone !== 'bad') {
        return { tone, text: `● ${tone === 'good' ? 'active' : short}` };
      }
      return { tone, text: tone === 'good' ? (role ?? short) : short };
    },
  };
  // The style sheet shows whichever of the two fits the screen.
  return markup`<div class="wide">${renderTopology(data)}</div><div class="narrow">${renderTopology(data, 'narrow')}</div>${netLegend(snapshot)}`;
}

function netLegend({ cluster }: ConsoleSnapshot): Markup {
  const labels = cluster.nets.map(({ name }) => markup`<span>${netLabel(cluster, name)}</span> `);
  return markup`<p class="legend">${labels}<span>A thick cable carries the traffic.</span></p>`;
}

function nodeNote({ daemon: { status } }: ConsoleSnapshot, node: string): string {
  const held = status.packages.filter((pkg) => pkg.node === node && pkg.state === 'running').map(({ name }) => name);
  if (held.length === 0) return status.packages.length === 0 ? '' : 'no packages';
  return `runs ${held.join(', ').length > 16 ? pluralize(held.length, 'package') : held.join(', ')}`;
}

/**
 * Summarizes each switch as a count of its interfaces that are up, for clusters that are too large to show the diagram
 * by default.
 */
function switchChips({ wiring, daemon: { status } }: ConsoleSnapshot): Markup[] {
  return Object.entries(wiring.switches).map(([name, { nics }]) => {
    const up = nics.filter((nic) => {
      const dot = nic.indexOf('.');
      return nicHealthAndReason(status, nic.slice(0, dot), nic.slice(dot + 1)).startsWith('up');
    }).length;
    return statusChip({
      tone: up === nics.length ? 'good' : up === 0 ? 'bad' : 'warn',
      text: `switch ${name}: ${up} of ${nics.length} interfaces up`,
    });
  });
}

function partMarks(snapshot: ConsoleSnapshot, layout: ScenarioLayout): Map<string, DiagramElementMark> {
  const { status } = snapshot.daemon;
  const marks = new Map<string, DiagramElementMark>();
  const mark = (
    part: TopologyDiagramElement,
    text: string,
    badges: string[] = [],
    state: DiagramElementMark['state'] = 'broken',
  ): void => void marks.set(diagramElementKey(part), { state, badges, text });
  for (const { name: node, nics } of layout.nodes) {
    const { tone, text } = nodeDisplayState(status, node);
    if (tone !== 'good') mark({ kind: 'node', name: node }, text, [text], tone === 'bad' ? 'broken' : 'noted');
    for (const { name: nic } of nics) {
      const state = nicDisplayState(nicHealthAndReason(status, node, nic));
      mark({ kind: 'nic', node, nic }, state.text, [], state.tone === 'bad' ? 'broken' : 'noted');
      // The console draws a `noted` cable as a thick line.
      const ports = bondPortsOf(snapshot, node, nic);
      const used = ports.length > 0 ? ports.filter((it) => it.state !== 'backup').map((it) => it.nic) : [nic];
      if (isActiveNic(snapshot, node, nic)) {
        for (const card of used) mark({ kind: 'cable', node, nic: card }, 'carries the traffic', [], 'noted');
      }
    }
  }
  // The worst fault of a part is marked last. The diagram draws the state `repaired` in amber.
  for (const fault of faultMarks(snapshot).toReversed()) {
    for (const part of partsAt(fault, layout)) {
      mark(part, fault.text, [fault.label], fault.state === 'dead' ? 'broken' : 'repaired');
    }
  }
  for (const port of layout.nodes.flatMap(({ name, nics }) =>
    nics.flatMap((nic) => bondPortsOf(snapshot, name, nic.name)),
  )) {
    const fault = portMark(port);
    if (fault) mark({ kind: 'cable', node: port.node, nic: port.nic }, fault.text);
  }
  const arbiter = status.membership?.arbiter;
  if (arbiter?.reachable === false) {
    mark({ kind: 'arbiter' }, arbiter.trouble ?? 'the arbiter is unreachable', ['unreachable']);
  }
  if (status.paths.some(({ kind, state }) => kind === 'serial' && state === 'down')) {
    mark({ kind: 'serial' }, 'no heartbeats');
  }
  return marks;
}

/** An offline node has its own mark, and a fault that is not located has none. */
function partsAt({ place }: FaultMark, { nodes, trunks, clients }: ScenarioLayout): TopologyDiagramElement[] {
  switch (place.kind) {
    case 'interface': {
      const [node = '', nic = ''] = place.nic.split('/');
      const cables = nodes.find(({ name }) => name === node)?.nics.find(({ name }) => name === nic)?.cables ?? [];
      return cables.map(({ card }) => ({ kind: 'cable', node, nic: card }));
    }
    case 'trunk': {
      const homes = (name: string): string[] =>
        nodes
          .flatMap((node) => node.nics.filter((nic) => `${node.name}/${nic.name}` === name))
          .flatMap(({ cables }) => cables.map((cable) => cable.switch));
      const sides = switchesOfSides(place.sides, homes);
      return trunks
        .filter(({ ends }) => sides.every((side) => ends.some((end) => side.includes(end))))
        .map(({ name }) => ({ kind: 'trunk', name }));
    }
    case 'switch':
      return [{ kind: 'switch', name: place.switch }];
    case 'target':
      return clients
        .filter(({ addresses }) => addresses.includes(place.target))
        .map(({ name }) => ({ kind: 'client', name }));
    case 'node':
    case 'network':
    case 'path':
      return [];
  }
}
