/** The banner at the top of the page: one cause, its effect on clients and its fix. Everything else is folded. */

import { catalogEntry } from '../../../render/alarm/catalog.js';
import { fixSentence } from '../../../render/alarm/fix.js';
import { isNodeOnline } from '../../../render/alarm/heard.js';
import { servicesSummary, type ServiceState } from '../../../render/alarm/service-state.js';
import { markup, type Markup } from '../../../render/html/markup.js';
import { describeCongestion } from '../../../render/text/loss-findings.js';
import { pluralize } from '../../../render/text/words.js';
import { consoleProblems, consoleServiceStates, type BannerItem } from '../problems.js';
import {
  colorForSeverity,
  isLinkMonitor,
  statusReportedBy,
  type ConsoleSnapshot,
  type DisplayState,
} from '../snapshot.js';
import { timeOfDay, statusIcon, renderBackquotesAsCode } from './widgets.js';

export interface HealthBanner extends DisplayState {
  /** Full sentences that say what clients experience now. */
  summary: string;
  problems: BannerItem[];
}

export function computeHealthBanner(
  snapshot: ConsoleSnapshot,
  services: readonly ServiceState[] = consoleServiceStates(snapshot),
): HealthBanner {
  const problems = consoleProblems(snapshot);
  const [first] = problems;
  if (first === undefined) return healthyBanner(snapshot, services);
  const isServed = services.length > 0 && services.every(({ state }) => state === 'up' || state === 'stopped');
  // A lossy link may have moved a package, which resets its connections.
  const isAboutQuality = first.alarm !== undefined && catalogEntry(first.alarm.code).isAboutQuality === true;
  const mayAffectClients = problems.flatMap((it) => [it, ...it.related]).some((it) => it.mayAffectClients);
  const isHarmless =
    isServed && !mayAffectClients && first.severity === 'warning' && first.packages === undefined && !isAboutQuality;
  const effect = first.hasNoEffect || first.effect === '' ? servicesSummary(services) : first.effect;
  const summary = `${isHarmless ? 'Clients are not affected. ' : ''}${effect}`;
  return { tone: colorForSeverity(first.severity), text: first.title, summary, problems };
}

function healthyBanner(snapshot: ConsoleSnapshot, services: readonly ServiceState[]): HealthBanner {
  const { status } = snapshot.daemon;
  const awaited = status.peers
    .map(({ node }) => node)
    .filter((it) => isNodeOnline(status, it) && !statusReportedBy(snapshot, it));
  if (awaited.length > 0) {
    const summary = `Waiting for details from ${awaited.join(', ')}.`;
    return { tone: 'quiet', text: 'Contacting the other nodes', summary, problems: [] };
  }
  if (snapshot.matrices.some(({ quality }) => (quality?.faults.length ?? 0) > 0)) {
    return {
      tone: 'quiet',
      text: 'Possible fault',
      summary: 'baton raises an alarm if it is confirmed.',
      problems: [],
    };
  }
  const congestion = isLinkMonitor(snapshot.cluster) ? describeCongestion(status) : null;
  if (congestion !== null) return { tone: 'quiet', text: 'Congestion', summary: congestion, problems: [] };
  const stopped = [...services.filter(({ state }) => state === 'stopped').map(({ name }) => name), ...status.halted];
  const summary =
    stopped.length === 0
      ? `Everything is up, and there are no alarms${isLinkMonitor(snapshot.cluster) ? '' : ' or locks'}.`
      : `There are no alarms or locks. Stopped by an operator: ${stopped.join(', ')}.`;
  return { tone: 'good', text: 'Healthy', summary, problems: [] };
}

export function healthBannerView({ tone, text, summary, problems }: HealthBanner): Markup {
  const [first, ...others] = problems.map((it) => problemItem(it, problems[0]!));
  const list = first
    ? markup`<div class="problems"><ul>${first}</ul>${foldedList('other problem', others)}</div>`
    : null;
  return markup`<div class="banner ${tone}">${statusIcon(tone)}<div><h2>${text}</h2>${summary === '' ? null : markup`<p>${summary}</p>`}</div>${list}</div>`;
}

function foldedList(noun: string, items: Markup[]): Markup | null {
  if (items.length === 0) return null;
  return markup`<details><summary>${pluralize(items.length, noun)}</summary><ul>${items}</ul></details>`;
}

/** Renders one problem. Its effect on clients is omitted if the summary above the list already states it. */
function problemItem(problem: BannerItem, first: BannerItem): Markup {
  const { severity, effect, fix, action, alarm, related } = problem;
  const label = `${severity === 'critical' ? 'Critical' : 'Warning'}${alarm?.node ? ` on ${alarm.node}` : ''}`;
  const command = fix
    ? markup`<p class="fix">${fixSentence({ ...fix, command: '' })}<code>${fix.command}</code></p>`
    : null;
  const advice = action === undefined ? null : markup`<p>${renderBackquotesAsCode(action)}</p>`;
  const consequences = related.map(
    (it) => markup`<li>${it.alarm?.node ? `On ${it.alarm.node}: ` : ''}${capitalized(it)}</li>`,
  );
  return markup`<li><span class="chip ${colorForSeverity(severity)}">${label}</span><div><b>${capitalized(problem)}</b> ${effect === first.effect ? null : effect}${command}${advice}${foldedList('related finding', consequences)}</div></li>`;
}

/**
 * Capitalizes an alarm's text, which is a clause. Only common first words are changed, because names of nodes and
 * programs are case-sensitive.
 */
function capitalized({ text, about = {} }: Pick<BannerItem, 'text' | 'about'>): string {
  return text.replace(/^(?:an?|the|this|no|on|standby|interface|network|node|package)(?= )/, (word) =>
    Object.values(about).includes(word) ? word : word[0]!.toUpperCase() + word.slice(1),
  );
}

export function unresponsiveBannerView({ daemon: { status } }: ConsoleSnapshot): Markup {
  return markup`<div class="banner bad">${statusIcon('bad')}<div><h2>batond on ${status.node} is not responding</h2><p>The information below is from ${timeOfDay(status.now)} and may be out of date. Open the web console of another node to see the current state.</p></div></div>`;
}
