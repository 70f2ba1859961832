/** A card for each node: its alarms, its NICs with health and reason, lease and gate, and the paths of the heartbeats to it. */
import { plural } from '../../cli/output/words.js';
import type { ClusterNode } from '../../config/cluster.js';
import { markup, type Content, type Markup } from '../../drill/picture/markup.js';
import type { SettingNic } from '../../drill/setting.js';
import type { NicStatus, NodeStatus } from '../../status.js';
import {
  hasFewNodes,
  isClusterWide,
  nicState,
  nicVerdict,
  nodeState,
  statusOf,
  troubleOf,
  type Sight,
} from '../sight.js';
import { chip, deedButton, lockButton, lockRow, nodeTone, openIf, row, since } from './piece.js';
import { nicsOf } from './setting.js';

export function nodesView(sight: Sight): Markup {
  return markup`${sight.cluster.nodes.map((node) => card(sight, node))}`;
}

function card(sight: Sight, node: ClusterNode): Markup {
  const { status } = sight.daemon;
  const { name } = node;
  const state = nodeState(status, name);
  const nics = nicsOf(sight, node);
  const peer = status.peers.find((one) => one.node === name);
  const isLocked = status.locks?.some((lock) => lock.what === 'node' && lock.name === name) ?? false;
  const held = status.packages.filter((one) => one.node === name && one.state !== 'halted').length;
  const said = statusOf(sight, name);
  const trouble = troubleOf(sight, name);
  const alarms = said?.alarms.filter(({ what }) => !isClusterWide(what)) ?? [];
  const worries = [
    trouble === undefined ? null : chip({ tone: 'warn', text: 'no answer' }),
    alarms.length === 0 ? null : chip({ tone: 'warn', text: plural(alarms.length, 'alarm') }),
  ];
  const tone = state.tone === 'good' && worries.some(Boolean) ? 'warn' : state.tone;
  const notes = [
    name === status.node && 'this node',
    status.membership?.coordinator === name && 'coordinates',
    status.membership !== null && plural(held, 'package'),
    isLocked && 'locked',
  ];
  const glance = nics.map((nic) => {
    const { tone, text, short } = nicState(nicVerdict(status, name, nic.name));
    return chip({ tone, text: tone === 'bad' || tone === 'warn' ? `${nic.name} ${short}` : nic.name }, text);
  });
  const paths = status.paths
    .filter((path) => path.peer === name)
    .map(({ net, state: up, rerouted }) =>
      chip({
        tone: up === 'down' ? 'bad' : rerouted ? 'warn' : 'good',
        text: `${net}${up === 'down' ? ' down' : rerouted ? ' rerouted' : ''}`,
      }),
    );
  const fence = status.membership?.fences.filter((one) => one.node === name) ?? [];
  return markup`<details class="card ${nodeTone(sight, name)} is-${tone}" data-key="${name}"${openIf(hasFewNodes(sight.cluster))}>
<summary><span class="head"><b>${name}</b>${chip(state)}</span><span class="note">${notes.filter(Boolean).join(' · ')}</span><span class="glance">${worries}${glance}</span></summary>
<dl>${row('no answer', trouble === undefined ? [] : [trouble])}${alarms.map(({ what, text }) => row('alarm', [chip({ tone: 'warn', text: what }), markup`<small>${text}</small>`]))}
${nics.map((nic) => row(nic.name, nicLine(sight, name, nic)))}${row('lease', said ? leaseLine(said) : [])}${row('paths', paths)}
${row('since', peer === undefined || peer.health === 'unheard' ? [] : [markup`${peer.health} for ${since(peer.since)}`])}
${row(
  'fence',
  fence.map(({ state: step, text }) => `${step}${text === undefined ? '' : `: ${text}`}`),
)}${lockRow(sight, 'node', name)}</dl>
<div class="buttons"><button type="button" data-faults="power-off ${name}">What if it dies?</button>${status.membership === null ? null : lockButton('node', name, isLocked)}${name === status.node ? linkButtons(node, status.nics) : null}</div></details>`;
}

function leaseLine({ membership, gate }: NodeStatus): Content[] {
  if (membership === null) return [];
  const isValid = (membership.leaseLeftMs ?? 0) > 0;
  return [
    chip(isValid ? { tone: 'good', text: 'valid' } : { tone: 'quiet', text: 'none' }),
    markup`<span class="muted">gate ${gate}</span>`,
  ];
}

function nicLine(sight: Sight, node: string, { name, net, role }: SettingNic): Content[] {
  const { status } = sight.daemon;
  const own = statusOf(sight, node)?.nics.find((nic) => nic.name === name);
  const remarks = [
    own?.carrying.length
      ? `carries ${own.carrying
          .map((address) => address.split('/')[0])
          .slice(0, 4)
          .join(', ')}${own.carrying.length > 4 ? ', …' : ''}`
      : '',
    own?.ready?.ok === false && own.health === 'up' ? `not ready: ${own.ready.why.join(', ')}` : '',
    own?.locked ? `locked by ${own.locked.owner}: ${own.locked.reason}` : '',
    ...(own?.ports ?? []).map(({ nic, state }) => `port ${nic} ${state}`),
  ];
  return [
    chip(nicState(nicVerdict(status, node, name))),
    markup`<span class="muted">${net} ${role}</span>`,
    remarks.filter((text) => text !== '').map((text) => markup`<small>${text}</small>`),
  ];
}

/** A daemon steers the NICs of its own node only. */
function linkButtons({ nets }: ClusterNode, nics: readonly NicStatus[]): Content {
  const switchable = nets.filter(({ standby }) => standby.length > 0);
  const names = new Set(switchable.flatMap(({ primary, standby }) => [primary, ...standby]));
  return [
    switchable.map(({ net, primary, standby }) =>
      deedButton('link-switch', net, `Switch ${net}`, `Switch ${net} to another NIC`, [primary, ...standby]),
    ),
    nics
      .filter(({ name }) => names.has(name))
      .map(({ name, locked }) => lockButton('link', name, locked !== undefined)),
  ];
}
