/** Renders the connectivity matrix of each network as a heat map of loss, with the suspected faults. */
import type { PathQualityStatus } from '../../../core/link-status.js';
import { pathLookup, type NetworkConnectivity } from '../../../render/text/connectivity.js';
import { formatLatency, formatLoss } from '../../../render/text/link-words.js';
import { lossFindings } from '../../../render/text/loss-findings.js';
import { markup, type Markup } from '../../../render/html/markup.js';
import type { DisplayState } from '../snapshot.js';
import { statusChip, htmlOpenAttribute, statusIcon } from './widgets.js';

/** A matrix with more NICs than this is collapsed by default, and its cells have no round-trip times and no buttons. */
const MAX_NICS_EXPANDED = 12;
/**
 * A matrix with more NICs than this is not rendered, because the number of cells grows quadratically and every viewer
 * receives them.
 */
const MAX_NICS_RENDERED = 64;
const MAX_FAULTS_SHOWN = 6;
/** The loss ratios at which a lossy cell becomes red, and then dark red. */
const HEAT = { high: 0.03, severe: 0.15 };

/** `isTestResult` opens every matrix, and leaves out the buttons that select a path's chart. */
export function connectivityView(matrices: readonly NetworkConnectivity[], isTestResult = false): Markup {
  return markup`${matrices.map((matrix, i) => {
    const { net, nics, suspicions } = matrix;
    const faults = [
      ...suspicions.map(({ text }) => ({ tone: 'bad' as const, text })),
      ...lossFindings(matrix).map((text) => ({ tone: 'warn' as const, text })),
    ]
      .slice(0, MAX_FAULTS_SHOWN)
      .map(({ tone, text }) => markup`<p class="culprit">${statusIcon(tone)}<span>${text}</span></p>`);
    const content =
      nics.length > MAX_NICS_RENDERED
        ? markup`<p class="muted">This network has too many interfaces to show here. Run <code>baton links --matrix</code>.</p>`
        : table(matrix, !isTestResult);
    return markup`<div class="net" data-key="${net}"><details${htmlOpenAttribute(isTestResult || (i === 0 && nics.length <= MAX_NICS_EXPANDED))}><summary><b>${net}</b> ${statusChip(networkState(matrix))}</summary>${content}</details>${faults}</div>`;
  })}`;
}

function networkState(matrix: NetworkConnectivity): DisplayState {
  if (matrix.suspicions.length > 0) return { tone: 'bad', text: 'connectivity fault' };
  if (lossFindings(matrix).length > 0) return { tone: 'warn', text: 'loses frames' };
  if (matrix.quality?.paths.some(({ state }) => state === 'congested')) return { tone: 'warn', text: 'congested' };
  if (matrix.polling === 'full') return { tone: 'good', text: 'fully connected' };
  return { tone: 'quiet', text: 'no fault detected' };
}

function heatClass({ state, lossRatio }: PathQualityStatus): string {
  if (state === 'clean') return 'good';
  if (state === 'congested') return 'congested';
  return lossRatio >= HEAT.severe ? 'bad severe' : lossRatio >= HEAT.high ? 'bad' : 'warn';
}

function measuredCell(path: PathQualityStatus, isCompact: boolean, hasButton: boolean): Markup {
  const { from, to, state, lossRatio, roundTripMs } = path;
  const loss = `${state === 'congested' ? '≈' : ''}${formatLoss(lossRatio)}`;
  if (isCompact) return markup`<td class="${heatClass(path)}">${state === 'clean' ? '✓' : loss}</td>`;
  const [time, unit = ''] = roundTripMs === undefined ? ['·'] : formatLatency(roundTripMs).split(' ');
  const content = markup`<b>${loss}</b> <small>${time!}<span class="unit"> ${unit}</span></small>`;
  const button = markup`<button type="button" data-path="${from} ${to}" title="Show the chart of ${from} → ${to}">${content}</button>`;
  return markup`<td class="measured ${heatClass(path)}">${hasButton ? button : content}</td>`;
}

function table(matrix: NetworkConnectivity, hasButtons: boolean): Markup {
  const { net, nics, heard, polling, suspicions, quality } = matrix;
  const pathOf = pathLookup(matrix);
  const pairs = new Set(heard.map(({ from, to }) => `${from} ${to}`));
  const suspected = new Set(suspicions.flatMap(({ what, nics: named }) => (what.startsWith('trunk') ? [] : named)));
  const isBlamed = (nic: string, unless: string): boolean =>
    quality?.faults.some((one) => one.kind === 'interface' && one.nic === nic && one.direction !== unless) ?? false;
  const head = (nic: string, scope: 'row' | 'col'): Markup => {
    const isAccused = suspected.has(nic) || isBlamed(nic, scope === 'row' ? 'receives' : 'sends');
    return markup`<th scope="${scope}" class="${isAccused ? 'accused' : ''}"><span>${nic}</span></th>`;
  };
  /**
   * Returns whether to highlight a NIC in the connectivity matrix. Only the column is marked for a NIC that cannot
   * receive, and only the row for a NIC that cannot send.
   */
  const isSuspected = (nic: string, unless: string): boolean =>
    suspected.has(nic) && suspicions.some(({ what, nics: named }) => what !== unless && named.includes(nic));
  const cell = (from: string, to: string): Markup => {
    if (from === to) return markup`<td></td>`;
    const [path, isHeard] = [pathOf(from, to), pairs.has(`${from} ${to}`)];
    if (!isHeard && (polling === 'full' || isSuspected(from, 'deaf') || isSuspected(to, 'mute')))
      return markup`<td class="bad severe">✕</td>`;
    if (path !== undefined) return measuredCell(path, nics.length > MAX_NICS_EXPANDED, hasButtons);
    return isHeard ? markup`<td class="good">✓</td>` : markup`<td class="quiet">·</td>`;
  };
  const legend = quality?.paths.length ? ['loss, and round trip in ms', '≈ congested'] : ['✓ received'];
  return markup`<div class="table" tabindex="0" role="group" aria-label="Connectivity matrix of network ${net}"><table class="matrix"><thead><tr><td class="axes">receiver →<br>sender ↓</td>${nics.map((nic) => head(nic, 'col'))}</tr></thead>
<tbody>${nics.map((from) => markup`<tr>${head(from, 'row')}${nics.map((to) => cell(from, to))}</tr>`)}</tbody></table></div>
<p class="legend">${[...legend, '✕ not received', '· not tested'].map((text) => markup`<span>${text}</span> `)}</p>`;
}
