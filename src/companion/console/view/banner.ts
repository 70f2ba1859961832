/** The banner at the top of the page: the worst problem, its effect on clients, and what to do about each problem. */
import { networksDown, servicesSummary, type ServiceState } from '../../../core/alarm/service-state.js';
import { pluralize } from '../../../render/text/words.js';
import { isNodeOnline } from '../../../core/alarm/heard.js';
import { markup, type Markup } from '../../../render/html/markup.js';
import { collectConsoleProblems, type ConsoleProblem } from '../problems.js';
import { packageAvailabilityForConsole, colorForSeverity } from '../services.js';
import {
  nicHealthAndReason,
  statusReportedBy,
  whyPeerStatusIsMissing,
  type ConsoleSnapshot,
  type DisplayState,
} from '../snapshot.js';
import { timeOfDay, statusIcon, renderBackquotesAsCode } from './widgets.js';
import { topologyNics } from './topology-model.js';

export interface HealthBanner extends DisplayState {
  /** Full sentences that say what clients experience now. */
  summary: string;
  troubles: ConsoleProblem[];
}

/** The number of problems that are shown at first. The rest appear after a click. */
const MAX_PROBLEMS_SHOWN = 3;

export function computeHealthBanner(
  snapshot: ConsoleSnapshot,
  services: readonly ServiceState[] = packageAvailabilityForConsole(snapshot),
): HealthBanner {
  const troubles = collectConsoleProblems(snapshot, services);
  if (troubles.length === 0) return healthyBanner(snapshot, services);
  const isCritical = [...troubles, ...services].some(({ severity }) => severity === 'critical');
  const isServed = services.length > 0 && services.every(({ state }) => state === 'up' || state === 'stopped');
  const summary = [isServed && !isCritical && 'Clients are not affected.', servicesSummary(services)];
  return {
    tone: isCritical ? 'bad' : 'warn',
    text: chooseHeadline(snapshot, services, troubles),
    summary: summary.filter(Boolean).join(' '),
    troubles,
  };
}

function healthyBanner(snapshot: ConsoleSnapshot, services: readonly ServiceState[]): HealthBanner {
  const { status } = snapshot.daemon;
  const awaited = status.peers
    .map(({ node }) => node)
    .filter((it) => isNodeOnline(status, it) && !statusReportedBy(snapshot, it));
  if (awaited.length > 0) {
    const summary = `Waiting for details from ${awaited.join(', ')}.`;
    return { tone: 'quiet', text: 'Contacting the other nodes', summary, troubles: [] };
  }
  const stopped = [...services.filter(({ state }) => state === 'stopped').map(({ name }) => name), ...status.halted];
  const summary =
    stopped.length === 0
      ? 'Everything is up, and there are no alarms or locks.'
      : `There are no alarms or locks. Stopped by an operator: ${stopped.join(', ')}.`;
  return { tone: 'good', text: 'Healthy', summary, troubles: [] };
}

function chooseHeadline(
  snapshot: ConsoleSnapshot,
  services: readonly ServiceState[],
  troubles: readonly ConsoleProblem[],
): string {
  const { status } = snapshot.daemon;
  const describe = (names: string[], one: string, many: string, state: string): string | false =>
    names.length > 0 &&
    (names.length === 1 ? `${one} ${names[0]} is ${state}` : `${names.length} ${many} are ${state}`);
  const packages = (state: ServiceState['state']): string[] =>
    services.filter((one) => one.state === state && one.severity !== null).map(({ name }) => name);
  const nodes = (health: string): string[] =>
    status.peers
      .filter((peer) => peer.health === health && !peer.isRestarting && !status.halted.includes(peer.node))
      .map(({ node }) => node);
  const split = snapshot.matrices.filter(({ suspicions }) => suspicions.some(({ what }) => what === 'trunk'));
  const downNics = snapshot.cluster.nodes.flatMap((node) =>
    topologyNics(snapshot, node)
      .filter(({ name }) => nicHealthAndReason(status, node.name, name).startsWith('down'))
      .map(({ name }) => `${name} on ${node.name}`),
  );
  const alarms = troubles.filter(({ alarm }) => alarm !== undefined);
  const critical = alarms.filter(({ severity }) => severity === 'critical');
  const withoutDetails = status.peers
    .map(({ node }) => node)
    .filter((node) => whyPeerStatusIsMissing(snapshot, node) !== undefined);
  const candidates = [
    status.membership?.quorum === false && `Node ${status.node} has no quorum`,
    describe(packages('down'), 'Package', 'packages', 'down'),
    describe(services.length === 0 ? networksDown(status) : [], 'Network', 'networks', 'down'),
    describe(packages('degraded'), 'Package', 'packages', 'degraded'),
    critical.length > 0 && pluralize(critical.length, 'critical alarm'),
    describe(nodes('lost'), 'Node', 'nodes', 'offline'),
    describe(nodes('left'), 'Node', 'nodes', 'stopped'),
    describe(
      split.map(({ net }) => net),
      'Network',
      'networks',
      'partitioned',
    ),
    describe(downNics, 'Interface', 'interfaces', 'down'),
    alarms.length > 0 && pluralize(alarms.length, 'alarm'),
    withoutDetails.length > 0 &&
      `No details from ${withoutDetails.length === 1 ? withoutDetails[0] : `${withoutDetails.length} nodes`}`,
    status.maintenance === true && 'Maintenance mode',
  ];
  return candidates.find((text) => text !== false) ?? pluralize(troubles.length, 'warning');
}

export function healthBannerView({ tone, text, summary, troubles }: HealthBanner): Markup {
  const list = (some: ConsoleProblem[]): Markup => markup`<ul>${some.map((one) => problemItem(one, summary))}</ul>`;
  const more = troubles.slice(MAX_PROBLEMS_SHOWN);
  const folded =
    more.length === 0 ? null : markup`<details><summary>Show ${more.length} more</summary>${list(more)}</details>`;
  const problems =
    troubles.length === 0
      ? null
      : markup`<div class="problems">${list(troubles.slice(0, MAX_PROBLEMS_SHOWN))}${folded}</div>`;
  return markup`<div class="banner ${tone}">${statusIcon(tone)}<div><h2>${text}</h2>${summary === '' ? null : markup`<p>${summary}</p>`}</div>${problems}</div>`;
}

/** Renders one problem. Its effect on clients is omitted if the summary above the list already contains that text. */
function problemItem({ severity, text, effect, action, alarm }: ConsoleProblem, summary: string): Markup {
  const where = alarm?.nodes.length ? ` on ${alarm.nodes.toSorted().join(', ')}` : '';
  const label = `${severity === 'critical' ? 'Critical' : 'Warning'}${where}`;
  return markup`<li><span class="chip ${colorForSeverity(severity)}">${label}</span><div><b>${capitalized(text)}</b> ${effect === undefined || summary.includes(effect) ? null : `${effect} `}<span class="action">${renderBackquotesAsCode(action)}</span></div></li>`;
}

/**
 * Capitalizes an alarm's text, which is a clause. Only common first words are changed, because names of nodes and
 * programs are case-sensitive.
 */
function capitalized(text: string): string {
  return text.replace(
    /^(?:an?|the|this|no|standby|interface|network|node|package)(?= )/,
    (word) => word[0]!.toUpperCase() + word.slice(1),
  );
}

export function unresponsiveBannerView({ daemon: { status } }: ConsoleSnapshot): Markup {
  return markup`<div class="banner bad">${statusIcon('bad')}<div><h2>batond on ${status.node} is not responding</h2><p>The information below is from ${timeOfDay(status.now)} and may be out of date. Open the web console of another node to see the current state.</p></div></div>`;
}
