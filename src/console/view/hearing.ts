/** The hearing matrix of each net, and whom it accuses. */
import type { Matrix } from '../../cli/output/links-text.js';
import { markup, type Markup } from '../../drill/picture/markup.js';
import { chip, openIf, sign } from './piece.js';

/** A matrix of more NICs is folded. */
const OPEN_MAX = 12;
/** Its cells grow with the square of this, and each watcher gets them. */
const DRAWN_MAX = 64;
const SUSPICIONS_SHOWN = 6;

export function hearingView(matrices: readonly Matrix[], isAllOpen = false): Markup {
  return markup`${matrices.map((matrix, i) => {
    const { net, nics, polling, suspicions } = matrix;
    const state =
      suspicions.length > 0
        ? chip({ tone: 'bad', text: 'not all are heard' })
        : chip(
            polling === 'full' ? { tone: 'good', text: 'all hear all' } : { tone: 'quiet', text: 'only pollers speak' },
          );
    const culprits = suspicions
      .slice(0, SUSPICIONS_SHOWN)
      .map(({ text }) => markup`<p class="culprit">${sign('bad')}<span>${text}</span></p>`);
    const drawn =
      nics.length > DRAWN_MAX
        ? markup`<p class="muted">Too many NICs to draw; see <code>baton links --matrix</code>.</p>`
        : table(matrix);
    return markup`<div class="net" data-key="${net}"><details${openIf(isAllOpen || (i === 0 && nics.length <= OPEN_MAX))}><summary><b>${net}</b> ${state}</summary>${drawn}</details>${culprits}</div>`;
  })}`;
}

function table({ net, nics, heard, polling, suspicions }: Matrix): Markup {
  const pairs = new Set(heard.map(({ from, to }) => `${from} ${to}`));
  const accused = new Set(suspicions.flatMap(({ what, nics: named }) => (what.startsWith('trunk') ? [] : named)));
  const head = (nic: string, scope: string): Markup =>
    markup`<th scope="${scope}" class="${accused.has(nic) ? 'accused' : ''}"><span>${nic}</span></th>`;
  /** Of a deaf NIC only the column is to blame, of a mute one only the row. */
  const isBlamed = (nic: string, unless: string): boolean =>
    accused.has(nic) && suspicions.some(({ what, nics: named }) => what !== unless && named.includes(nic));
  const cell = (from: string, to: string): Markup => {
    if (from === to) return markup`<td></td>`;
    if (pairs.has(`${from} ${to}`)) return markup`<td class="good">✓</td>`;
    return polling === 'full' || isBlamed(from, 'deaf') || isBlamed(to, 'mute')
      ? markup`<td class="bad">✕</td>`
      : markup`<td class="quiet">·</td>`;
  };
  return markup`<div class="table" tabindex="0" role="group" aria-label="Hearing of ${net}"><table class="matrix"><thead><tr><td class="axes">hears →<br>sends ↓</td>${nics.map((nic) => head(nic, 'col'))}</tr></thead>
<tbody>${nics.map((from) => markup`<tr>${head(from, 'row')}${nics.map((to) => cell(from, to))}</tr>`)}</tbody></table></div>`;
}
