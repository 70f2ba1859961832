/** The head of the page: whether all is well, and if not, the worst first. */
import { degradations } from '../../cli/output/status-document.js';
import { plural, span } from '../../cli/output/words.js';
import { markup, type Markup } from '../../drill/picture/markup.js';
import type { NicStatus, NodeStatus } from '../../status.js';
import { isHeard, nicState, nicVerdict, nodeState, NOT_KNOWN, packageState, type Sight, type State } from '../sight.js';
import { clock, sign } from './piece.js';

export interface Verdict extends State {
  troubles: string[];
}

/** More are behind a click. */
const TROUBLES_SHOWN = 4;

export function verdictOf({ daemon, matrices }: Sight): Verdict {
  const { status } = daemon;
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

      // Its own NICs that are not up are named below, with their node.
      ...degradations({ ...daemon, status: { ...status, nics: status.nics.map(withoutVerdict) } }),
      ...nics.map(({ name, text }) => `${name} is ${text}`),
    ]),
  ];
  if (troubles.length === 0) return { tone: 'good', text: 'All is well', troubles };
  const downNics = nics.filter(({ tone }) => tone === 'bad').map(({ name }) => name);
  const split = matrices.filter(({ suspicions }) => suspicions.some(({ what }) => what === 'trunk'));
  const worst = worstOf(
    status,
    split.map(({ net }) => `Net ${net}`),
    downNics,
  );
  return { ...worst, troubles: troubles.length > 1 ? troubles.filter((text) => text !== worst.text) : troubles };
}

function withoutVerdict(nic: NicStatus): NicStatus {
  return nic.health === 'up' ? nic : { ...nic, health: 'up', ready: { ok: true, why: [] } };
}

function worstOf(status: NodeStatus, splitNets: string[], downNics: string[]): State {
  const told = (names: string[], kind: string, state: string): string =>
    names.length === 1 ? `${names[0]} is ${state}` : `${names.length} ${kind} are ${state}`;
  const down = status.packages.filter((one) => packageState(status, one).tone === 'bad').map(({ name }) => name);
  const lost = status.peers.map(({ node }) => node).filter((node) => nodeState(status, node).tone === 'bad');
  if (status.membership?.quorum === false) return { tone: 'bad', text: `${status.node} has no quorum` };
  if (down.length > 0) return { tone: 'bad', text: told(down, 'packages', 'down') };
  if (lost.length > 0) return { tone: 'bad', text: told(lost, 'nodes', 'lost') };
  if (splitNets.length > 0) return { tone: 'warn', text: told(splitNets, 'nets', 'split') };
  if (downNics.length > 0) return { tone: 'warn', text: told(downNics, 'NICs', 'down') };
  if (status.alarms.length > 0) return { tone: 'warn', text: plural(status.alarms.length, 'alarm') };
  return { tone: 'warn', text: status.maintenance ? 'In maintenance' : 'Not all is as it should be' };
}

export function verdictView({ tone, text, troubles }: Verdict): Markup {
  const list = (texts: string[]): Markup => markup`<ul>${texts.map((one) => markup`<li>${one}</li>`)}</ul>`;
  const more = troubles.slice(TROUBLES_SHOWN);
  const below =
    troubles.length === 0
      ? markup`<p>No alarm, nothing is down, nothing is locked.</p>`
      : list(troubles.slice(0, TROUBLES_SHOWN));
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
