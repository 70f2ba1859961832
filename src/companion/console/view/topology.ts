/** The topology of the drills' pictures, with marks on what is broken now. */
import { plural } from '../../cli/output/words.js';
import { isHeard } from '../../client/heard.js';
import { markup, type Markup } from '../../drill/picture/markup.js';
import { partKey, type Part, type PartMark } from '../../drill/picture/part.js';
import { topology } from '../../drill/picture/topology.js';
import type { Setting } from '../../drill/setting.js';
import { hasFewNodes, nicState, nicVerdict, nodeState, type Sight } from '../sight.js';
import { chip, nodeTone } from './piece.js';
import { settingOf } from './setting.js';

/** Reasons for which the cable is as likely to blame as the NIC. */
const ON_THE_WAY = /^down (?:carrier|silent|deaf|mute)$/;

export function drawingView(sight: Sight): Markup {
  const { status } = sight.daemon;
  const setting = settingOf(sight);
  const drawing = topology({
    title: 'Switches, nodes and their NICs',
    setting,
    marks: marksOf(sight, setting),
    toneOf: (node) => (isHeard(status, node) ? nodeTone(sight, node) : 'quiet'),
    notes: Object.fromEntries(setting.nodes.map(({ name }) => [name, noteOf(sight, name)])),
    nicState: (node, { name, role }) => {
      const { tone, short } = nicState(nicVerdict(status, node, name));
      return { tone, text: tone === 'good' ? (role ?? short) : short };
    },
  });
  if (hasFewNodes(sight.cluster)) return drawing;
  return markup`<details class="cabling"><summary>${switchChips(sight)} <span class="muted">all cables</span></summary>${drawing}</details>`;
}

function noteOf({ daemon: { status } }: Sight, node: string): string {
  if (!isHeard(status, node)) return nodeState(status, node).text;
  const held = status.packages.filter((one) => one.node === node && one.state === 'running').map(({ name }) => name);
  if (held.length === 0) return 'holds nothing';
  return `holds ${held.join(', ').length > 16 ? plural(held.length, 'package') : held.join(', ')}`;
}

/** In a large cluster each switch is one figure. */
function switchChips({ wiring, daemon: { status } }: Sight): Markup[] {
  return Object.entries(wiring.switches).map(([name, { nics }]) => {
    const up = nics.filter((nic) => {
      const dot = nic.indexOf('.');
      return nicVerdict(status, nic.slice(0, dot), nic.slice(dot + 1)).startsWith('up');
    }).length;
    return chip({
      tone: up === nics.length ? 'good' : up === 0 ? 'bad' : 'warn',
      text: `switch ${name}: ${up} of ${nics.length} NICs up`,
    });
  });
}

function marksOf({ daemon: { status }, matrices, wiring }: Sight, setting: Setting): Map<string, PartMark> {
  const marks = new Map<string, PartMark>();
  const mark = (part: Part, text: string, badges: string[] = [], state: PartMark['state'] = 'broken'): void =>
    void marks.set(partKey(part), { state, badges, text });
  for (const { name: node, nics } of setting.nodes) {
    const { tone, text } = nodeState(status, node);
    if (tone !== 'good') mark({ kind: 'node', name: node }, text, [text], tone === 'bad' ? 'broken' : 'noted');
    for (const { name: nic } of nics) {
      const verdict = nicVerdict(status, node, nic);
      const state = nicState(verdict);
      mark({ kind: 'nic', node, nic }, state.text, [], state.tone === 'bad' ? 'broken' : 'noted');
      if (ON_THE_WAY.test(verdict)) mark({ kind: 'cable', node, nic }, state.text);
    }
  }
  for (const { net, suspicions, heard } of matrices) {
    const split = suspicions.find(({ what }) => what.startsWith('trunk'));
    const isOn = (name: string, nic: string): boolean => wiring.switches[name]!.nics.includes(nic.replace('/', '.'));
    const passes = (one: string, other: string): boolean =>
      heard.some(({ from, to }) => isOn(one, from) && isOn(other, to));
    for (const {
      name,
      ends: [one, other],
    } of setting.trunks)
      if (split && wiring.switches[one]!.nets.includes(net) && !(passes(one, other) && passes(other, one)))
        mark({ kind: 'trunk', name }, split.text);
  }
  const arbiter = status.membership?.arbiter;
  if (arbiter?.reachable === false) mark({ kind: 'arbiter' }, arbiter.trouble ?? 'does not answer', ['silent']);
  if (status.paths.some(({ kind, state }) => kind === 'serial' && state === 'down'))
    mark({ kind: 'serial' }, 'no heartbeats');
  return marks;
}
