/** The head of the page: whether all is well, and if not, the worst first. */
import { degradations } from '../../cli/output/status-document.js';
import { plural, span } from '../../cli/output/words.js';
import { isHeard } from '../../client/heard.js';
import { markup, type Markup } from '../../drill/picture/markup.js';
import type { NicStatus, NodeStatus } from '../../status.js';
import {
  isClusterWide,
  nicState,
  nicVerdict,
  nodeState,
  NOT_KNOWN,
  packageState,
  statusOf,
  troubleOf,
  type Sight,
  type State,
} from '../sight.js';
import { clock, sign } from './piece.js';

export interface Verdict extends State {
  troubles: string[];
  /** What stands under it when there are no troubles. */
  calm?: string;
}

/** More are behind a click. */
const TROUBLES_SHOWN = 4;

export function verdictOf(sight: Sight): Verdict {
  const { cluster, daemon, matrices } = sight;
  const { status } = daemon;
  const living = cluster.nodes.map(({ name }) => name).filter((name) => isHeard(status, name));
  const said = living.flatMap((name) => statusOf(sight, name) ?? []);
  const mute = living.filter((name) => troubleOf(sight, name) !== undefined);
  const shared = new Set(status.alarms.filter(({ what }) => isClusterWide(what)).map(({ text }) => text));
  const alarms = byText(said, (one) => one.alarms.map(({ text }) => text).filter((text) => !shared.has(text)));
  const nics = [
    ...status.nics.map(({ name }) => [status.node, name] as const),
    ...status.peers.flatMap(({ node, nics: said = {} }) => Object.keys(said).map((nic) => [node, nic] as const)),
  ]
    .map(([node, nic]) => ({ name: `${nic} of ${node}`, ...nicState(nicVerdict(status, node, nic)) }))
    // A NIC that has nobody to hear, as on a lone server, is up for all that can be known.
    .filter(({ tone, short }) => (tone === 'bad' || tone === 'warn') && short !== 'unproven' && short !== 'isolated');
  const unknown = status.packages.filter((one) => packageState(status, one).text === NOT_KNOWN);
  const troubles = [
    ...new Set([
      ...unknown.map(({ name, node }) => `${name} was on ${node}, which is not heard`),
      ...shared,
      ...alarms,
      ...degradations({ ...daemon, status: { ...status, alarms: [], nics: [], nets: [] } }),
      ...byText(said, (one) => degradations({ ...daemon, status: onlyNics(one) })),
      ...nics.map(({ name, text }) => `${name} is ${text}`),
      ...byText(
        mute.map((node) => ({ node })),
        ({ node }) => [`no answer to this page, so alarms and programs there are not known. ${troubleOf(sight, node)}`],
      ),
    ]),
  ];
  if (troubles.length === 0)
    return calmOf(
      status,
      living.filter((name) => statusOf(sight, name) === undefined),
    );
  const downNics = nics.filter(({ tone }) => tone === 'bad').map(({ name }) => name);
  const split = matrices.filter(({ suspicions }) => suspicions.some(({ what }) => what === 'trunk'));
  const worst = worstOf(
    status,
    split.map(({ net }) => `Net ${net}`),
    downNics,
    alarms.length + shared.size,
    mute,
  );
  return { ...worst, troubles: troubles.length > 1 ? troubles.filter((text) => text !== worst.text) : troubles };
}

/** `alpha, beta: text`, once for each text. */
function byText<Of extends { node: string }>(all: readonly Of[], textsOf: (one: Of) => string[]): string[] {
  const nodes = new Map<string, string[]>();
  for (const one of all) for (const text of textsOf(one)) nodes.set(text, [...(nodes.get(text) ?? []), one.node]);
  return [...nodes].map(([text, names]) => `${names.join(', ')}: ${text}`);
}

/** What is amiss with the cluster is taken from this node alone, and NICs that are not up are named apart. */
function onlyNics(status: NodeStatus): NodeStatus {
  const nics = status.nics.map(withoutVerdict);
  return { ...status, nics, alarms: [], membership: null, peers: [], packages: [], locks: [], maintenance: false };
}

/** `asked`: the nodes whose answer is still to come. */
function calmOf({ packages, halted }: NodeStatus, asked: readonly string[]): Verdict {
  if (asked.length > 0)
    return {
      tone: 'quiet',
      text: 'Asking the other nodes',
      troubles: [],
      calm: `No word yet from ${asked.join(', ')}.`,
    };
  const resting = [...packages.filter(({ state }) => state !== 'running').map(({ name }) => name), ...halted];
  const calm =
    resting.length === 0
      ? 'No alarm, nothing is down, nothing is locked.'
      : `No alarm, nothing is locked. Halted on purpose: ${resting.join(', ')}.`;
  return { tone: 'good', text: 'All is well', troubles: [], calm };
}

function withoutVerdict(nic: NicStatus): NicStatus {
  return nic.health === 'up' ? nic : { ...nic, health: 'up', ready: { ok: true, why: [] } };
}

function worstOf(status: NodeStatus, splitNets: string[], downNics: string[], alarms: number, mute: string[]): State {
  const told = (names: string[], kind: string, state: string): string =>
    names.length === 1 ? `${names[0]} is ${state}` : `${names.length} ${kind} are ${state}`;
  const down = status.packages.filter((one) => packageState(status, one).tone === 'bad').map(({ name }) => name);
  const lost = status.peers.map(({ node }) => node).filter((node) => nodeState(status, node).tone === 'bad');
  if (status.membership?.quorum === false) return { tone: 'bad', text: `${status.node} has no quorum` };
  if (down.length > 0) return { tone: 'bad', text: told(down, 'packages', 'down') };
  if (lost.length > 0) return { tone: 'bad', text: told(lost, 'nodes', 'lost') };
  if (splitNets.length > 0) return { tone: 'warn', text: told(splitNets, 'nets', 'split') };
  if (downNics.length > 0) return { tone: 'warn', text: told(downNics, 'NICs', 'down') };
  if (alarms > 0) return { tone: 'warn', text: plural(alarms, 'alarm') };
  if (mute.length > 0)
    return { tone: 'warn', text: `No answer from ${mute.length === 1 ? mute[0] : `${mute.length} nodes`}` };
  return { tone: 'warn', text: status.maintenance ? 'In maintenance' : 'Not all is as it should be' };
}

export function verdictView({ tone, text, troubles, calm = '' }: Verdict): Markup {
  const list = (texts: string[]): Markup => markup`<ul>${texts.map((one) => markup`<li>${one}</li>`)}</ul>`;
  const more = troubles.slice(TROUBLES_SHOWN);
  const below = troubles.length === 0 ? markup`<p>${calm}</p>` : list(troubles.slice(0, TROUBLES_SHOWN));
  return markup`<div class="banner ${tone}">${sign(tone)}<div><h2>${text}</h2>${below}${more.length === 0 ? null : markup`<details><summary>${more.length} more</summary>${list(more)}</details>`}</div></div>`;
}

export function silenceView({ daemon: { status } }: Sight): Markup {
  return markup`<div class="banner bad">${sign('bad')}<div><h2>batond on ${status.node} does not answer</h2><p>What stands below is what it said at ${clock(status.now)}. The page of another node may know more.</p></div></div>`;
}

export function factsView({ cluster, daemon: { status } }: Sight): Markup {
  const { membership, packages, gate } = status;
  const alive = cluster.nodes.filter(({ name }) => isHeard(status, name)).length;
  const running = packages.filter((one) => packageState(status, one).tone === 'good').length;
  const facts = [['nodes heard', `${alive} of ${cluster.nodes.length}`]];
  if (membership !== null) {
    const { coordinator, term, leaseLeftMs, arbiter } = membership;
    facts.push(
      ['packages run', `${running} of ${packages.length}`],
      [`coordinator, term ${term}`, coordinator ?? 'none'],
      [
        `lease of ${status.node}`,
        leaseLeftMs === null
          ? 'none'
          : leaseLeftMs < 10_000
            ? `${(leaseLeftMs / 1000).toFixed(1)} s`
            : span(leaseLeftMs),
      ],
      [`gate of ${status.node}`, gate],
    );
    if (arbiter) facts.push(['arbiter', arbiter.reachable ? 'answers' : 'silent']);
  }
  return markup`${facts.map(([name = '', value = '']) => markup`<div><dt>${name}</dt><dd>${value}</dd></div>`)}`;
}
