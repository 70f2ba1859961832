/** A card for each package: where it runs and why, its programs and checks, and whether another node could take it. */
import { plural } from '../../cli/output/words.js';
import { isHeard } from '../../client/heard.js';
import { markup, type Markup } from '../../drill/picture/markup.js';
import type { PackageStatus, ProgramStatus } from '../../status.js';
import { isLarge, packageState, statusOf, type Sight, type State } from '../sight.js';
import { causeText } from './cause.js';
import { chip, deedButton, lockButton, lockRow, nodeTone, openIf, row, sign, since } from './piece.js';

const PROGRAM_TONES: Readonly<Record<ProgramStatus['state'], State['tone']>> = {
  running: 'good',
  halted: 'quiet',
  starting: 'warn',
  halting: 'warn',
  degraded: 'warn',
  failed: 'bad',
  unclean: 'bad',
};
const ADDRESSES_SHOWN = 8;

export function packagesView(sight: Sight): Markup {
  const { packages } = sight.daemon.status;
  if (packages.length === 0) return markup`<p class="muted">The cluster file has no packages.</p>`;
  return markup`${packages.map((one) => card(sight, one))}`;
}

function card(sight: Sight, one: PackageStatus): Markup {
  const { name, node, addresses, ready, checks = {}, reasons = [], barred = [] } = one;
  const state = packageState(sight.daemon.status, one);
  const programs = programsOf(sight, one);
  const worry = worryOf(one, programs ?? []);
  const { tone, text } = state.tone === 'good' && worry !== null ? ({ tone: 'warn', text: worry } as const) : state;
  const others = sight.cluster.packages.find((it) => it.name === name)?.nodes.filter((it) => it !== node) ?? [];
  const more = addresses.length > ADDRESSES_SHOWN ? ` and ${addresses.length - ADDRESSES_SHOWN} more` : '';
  const checked = Object.entries(checks).map(([where, { passes, fails }]) =>
    chip(
      passes === null || !isHeard(sight.daemon.status, where)
        ? { tone: 'quiet', text: `${where} not known` }
        : passes
          ? { tone: 'good', text: where }
          : { tone: 'bad', text: `${where} fails ${fails ?? ''}` },
    ),
  );
  const standby =
    ready === undefined
      ? []
      : ready.ok
        ? [chip({ tone: 'good', text: 'ready' })]
        : [chip({ tone: 'warn', text: 'none' }), ready.why.join(', ')];
  const moves =
    others.length === 0
      ? null
      : [
          deedButton('package-move', name, 'Move', `Move ${name}`, others),
          deedButton('drill', name, 'Drill', `Drill ${name}`),
        ];
  return markup`<details class="card package is-${tone}" data-key="${name}"${openIf(!isLarge(sight.cluster))}>
<summary><span class="head">${sign(tone)}<b>${name}</b>${node === null ? null : markup`<span class="holder ${nodeTone(sight, node)}">${node}</span>`}</span><span class="note">${text === state.text ? markup`${text} for ${since(one.since)}` : `${state.text}, ${text}`}</span></summary>
<dl>${row(
    'addresses',
    addresses.length === 0
      ? []
      : [
          addresses
            .slice(0, ADDRESSES_SHOWN)
            .map((it) => it.replace(/\/(?:32|128)$/, ''))
            .join(', ') + more,
        ],
  )}
${row('programs', programChips(one, programs))}${row('checks', checked)}${row('standby', standby)}
${row(
  'barred on',
  barred.map((where) => chip({ tone: 'warn', text: where })),
)}${lockRow(sight, 'package', name)}
${row(
  'because',
  reasons.slice(0, 1).map((reason) => reason.text || causeText(reason.cause)),
)}</dl>
<div class="buttons">${moves}${lockButton('package', name, one.locked)}</div></details>`;
}

/** What is amiss with a package that runs. */
function worryOf(
  { locked, ready, checks = {}, node }: PackageStatus,
  programs: readonly ProgramStatus[],
): string | null {
  if (node !== null && checks[node]?.passes === false) return 'its check fails';
  if (programs.some(({ state }) => state === 'degraded' || state === 'failed')) return 'degraded';
  if (ready?.ok === false) return 'no standby';
  return locked ? 'locked' : null;
}

/** As its holder says; without a holder, as they are on this node. Undefined: the holder has not said. */
function programsOf(sight: Sight, { name, node, programs }: PackageStatus): ProgramStatus[] | undefined {
  return node === null ? programs : statusOf(sight, node)?.packages.find((one) => one.name === name)?.programs;
}

function programChips({ programs = [], node }: PackageStatus, known: readonly ProgramStatus[] | undefined): Markup[] {
  if (known === undefined)
    return programs.map(({ name }) => chip({ tone: 'quiet', text: `${name} not known` }, `${node} has not said`));
  return known.map(({ name, state, restarts }) =>
    chip({
      tone: PROGRAM_TONES[state],
      text: `${name} ${state}${restarts > 0 ? `, ${plural(restarts, 'restart')}` : ''}`,
    }),
  );
}
