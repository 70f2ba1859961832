/** Renders the same topology diagram as the HTML reports, with marks on the parts that are currently broken. */
import { pluralize } from '../../../render/text/words.js';
import { isNodeOnline } from '../../../render/alarm/heard.js';
import { markup, type Markup } from '../../../render/html/markup.js';
import {
  diagramElementKey,
  type TopologyDiagramElement,
  type DiagramElementMark,
} from '../../../simulation/pages/part.js';
import { renderTopology, type TopologyData } from '../../../simulation/pages/topology.js';
import type { ScenarioLayout } from '../../../../drivers/scenario/scenario-layout.js';
import {
  hasFewNodes,
  nicDisplayState,
  nicHealthAndReason,
  nodeDisplayState,
  type ConsoleSnapshot,
} from '../snapshot.js';
import { statusChip, nodeDisplayColor } from './widgets.js';
import { isActiveNic, linkMarks } from './link-marks.js';
import { buildTopologyModel } from './topology-model.js';

/** The NIC states for which the cable is as likely to be at fault as the NIC. */
const POSSIBLE_CABLE_FAULT = /^down (?:carrier|silent|deaf|mute)$/;

export function topologyView(snapshot: ConsoleSnapshot): Markup {
  const { status } = snapshot.daemon;
  const setting = buildTopologyModel(snapshot);
  const data: TopologyData = {
    title: 'Topology of switches, nodes and interfaces',
    setting,
    marks: faultMarks(snapshot, setting),
    toneOf: (node) => (isNodeOnline(status, node) ? nodeDisplayColor(snapshot, node) : 'quiet'),
    // A node that is not online has its state in a badge, and needs no note.
    notes: Object.fromEntries(
      setting.nodes
        .filter(({ name }) => isNodeOnline(status, name))
        .map(({ name }) => [name, nodeNote(snapshot, name)]),
    ),
    nicState: (node, { name, role }) => {
      const { tone, short } = nicDisplayState(nicHealthAndReason(status, node, name));
      if (isActiveNic(snapshot, node, name) && tone !== 'bad')
        return { tone, text: `● ${tone === 'good' ? 'active' : short}` };
      return { tone, text: tone === 'good' ? (role ?? short) : short };
    },
  };
  // The style sheet shows whichever of the two fits the screen.
  const drawing = markup`<div class="wide">${renderTopology(data)}</div><div class="narrow">${renderTopology(data, 'narrow')}</div>`;
  if (hasFewNodes(snapshot.cluster)) return drawing;
  return markup`<details class="cabling"><summary>${switchChips(snapshot)} <span class="muted">Show the topology</span></summary>${drawing}</details>`;
}

function nodeNote({ daemon: { status } }: ConsoleSnapshot, node: string): string {
  const held = status.packages.filter((pkg) => pkg.node === node && pkg.state === 'running').map(({ name }) => name);
  if (held.length === 0) return 'no packages';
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

function faultMarks(snapshot: ConsoleSnapshot, setting: ScenarioLayout): Map<string, DiagramElementMark> {
  const {
    daemon: { status },
    matrices,
    wiring,
  } = snapshot;
  const marks = new Map(linkMarks(snapshot, setting).map(([part, found]) => [diagramElementKey(part), found]));
  const mark = (
    part: TopologyDiagramElement,
    text: string,
    badges: string[] = [],
    state: DiagramElementMark['state'] = 'broken',
  ): void => void marks.set(diagramElementKey(part), { state, badges, text });
  for (const { name: node, nics } of setting.nodes) {
    const { tone, text } = nodeDisplayState(status, node);
    if (tone !== 'good') mark({ kind: 'node', name: node }, text, [text], tone === 'bad' ? 'broken' : 'noted');
    for (const { name: nic, cables } of nics) {
      const verdict = nicHealthAndReason(status, node, nic);
      const state = nicDisplayState(verdict);
      mark({ kind: 'nic', node, nic }, state.text, [], state.tone === 'bad' ? 'broken' : 'noted');
      if (POSSIBLE_CABLE_FAULT.test(verdict))
        for (const { card } of cables) mark({ kind: 'cable', node, nic: card }, state.text);
    }
  }
  for (const { net, suspicions, heard } of matrices) {
    const split = suspicions.find(({ what }) => what.startsWith('trunk'));
    const isOn = (name: string, nic: string): boolean => wiring.switches[name]!.nics.includes(nic.replace('/', '.'));
    const passes = (first: string, second: string): boolean =>
      heard.some(({ from, to }) => isOn(first, from) && isOn(second, to));
    for (const {
      name,
      ends: [first, second],
    } of setting.trunks)
      if (split && wiring.switches[first]!.nets.includes(net) && !(passes(first, second) && passes(second, first)))
        mark({ kind: 'trunk', name }, split.text);
  }
  const arbiter = status.membership?.arbiter;
  if (arbiter?.reachable === false)
    mark({ kind: 'arbiter' }, arbiter.trouble ?? 'the arbiter is unreachable', ['unreachable']);
  if (status.paths.some(({ kind, state }) => kind === 'serial' && state === 'down'))
    mark({ kind: 'serial' }, 'no heartbeats');
  return marks;
}
