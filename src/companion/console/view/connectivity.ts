/** Renders the connectivity matrix of each network, with the suspected faults. */
import type { NetworkConnectivity } from '../../../render/text/links-text.js';
import { markup, type Markup } from '../../../render/html/markup.js';
import { statusChip, htmlOpenAttribute, statusIcon } from './widgets.js';

/** A matrix with more NICs than this is collapsed by default. */
const MAX_NICS_EXPANDED = 12;
/**
 * A matrix with more NICs than this is not rendered, because the number of cells grows quadratically and every viewer
 * receives them.
 */
const MAX_NICS_RENDERED = 64;
const MAX_FAULTS_SHOWN = 6;

export function connectivityView(matrices: readonly NetworkConnectivity[], isAllOpen = false): Markup {
  return markup`${matrices.map((matrix, i) => {
    const { net, nics, polling, suspicions } = matrix;
    const state =
      suspicions.length > 0
        ? statusChip({ tone: 'bad', text: 'connectivity fault' })
        : statusChip(
            polling === 'full'
              ? { tone: 'good', text: 'fully connected' }
              : { tone: 'quiet', text: 'no fault detected' },
          );
    const faults = suspicions
      .slice(0, MAX_FAULTS_SHOWN)
      .map(({ text }) => markup`<p class="culprit">${statusIcon('bad')}<span>${text}</span></p>`);
    const content =
      nics.length > MAX_NICS_RENDERED
        ? markup`<p class="muted">This network has too many interfaces to show here. Run <code>baton links --matrix</code>.</p>`
        : table(matrix);
    return markup`<div class="net" data-key="${net}"><details${htmlOpenAttribute(isAllOpen || (i === 0 && nics.length <= MAX_NICS_EXPANDED))}><summary><b>${net}</b> ${state}</summary>${content}</details>${faults}</div>`;
  })}`;
}

function table({ net, nics, heard, polling, suspicions }: NetworkConnectivity): Markup {
  const pairs = new Set(heard.map(({ from, to }) => `${from} ${to}`));
  const suspected = new Set(suspicions.flatMap(({ what, nics: named }) => (what.startsWith('trunk') ? [] : named)));
  const head = (nic: string, scope: string): Markup =>
    markup`<th scope="${scope}" class="${suspected.has(nic) ? 'accused' : ''}"><span>${nic}</span></th>`;
  /**
   * Returns whether to highlight a NIC in the connectivity matrix. Only the column is marked for a NIC that cannot
   * receive, and only the row for a NIC that cannot send.
   */
  const isSuspected = (nic: string, unless: string): boolean =>
    suspected.has(nic) && suspicions.some(({ what, nics: named }) => what !== unless && named.includes(nic));
  const cell = (from: string, to: string): Markup => {
    if (from === to) return markup`<td></td>`;
    if (pairs.has(`${from} ${to}`)) return markup`<td class="good">✓</td>`;
    return polling === 'full' || isSuspected(from, 'deaf') || isSuspected(to, 'mute')
      ? markup`<td class="bad">✕</td>`
      : markup`<td class="quiet">·</td>`;
  };
  return markup`<div class="table" tabindex="0" role="group" aria-label="Connectivity matrix of network ${net}"><table class="matrix"><thead><tr><td class="axes">receiver →<br>sender ↓</td>${nics.map((nic) => head(nic, 'col'))}</tr></thead>
<tbody>${nics.map((from) => markup`<tr>${head(from, 'row')}${nics.map((to) => cell(from, to))}</tr>`)}</tbody></table></div>
<p class="legend">✓ received &nbsp; ✕ not received &nbsp; · not tested</p>`;
}
