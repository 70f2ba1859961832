/**
 * Renders a card for each package: where it runs and why, its programs and health checks, and whether another node
 * could take over.
 */

import type { PackageStatus, ProgramStatus } from '../../../core/status.js';
import { isNodeOnline } from '../../../render/alarm/heard.js';
import { serviceSentence, type ServiceState } from '../../../render/alarm/service-state.js';
import { explainCause } from '../../../render/events/causes.js';
import { markup, type Markup } from '../../../render/html/markup.js';
import { portTexts } from '../../../render/text/port-text.js';
import { providerAddressText } from '../../../render/text/provider-text.js';
import { drainText, moveFallbackText } from '../../../render/text/relay-text.js';
import { pluralize } from '../../../render/text/words.js';
import {
  colorForSeverity,
  isLargeCluster,
  stateLabel,
  statusReportedBy,
  type ConsoleSnapshot,
  type DisplayState,
} from '../snapshot.js';
import {
  statusChip,
  actionButton,
  lockButton,
  renderLockStatusRow,
  nodeDisplayColor,
  htmlOpenAttribute,
  detailRow,
  statusIcon,
  elapsedTime,
} from './widgets.js';

const PROGRAM_TONES: Readonly<Record<ProgramStatus['state'], DisplayState['tone']>> = {
  running: 'good',
  halted: 'quiet',
  starting: 'warn',
  halting: 'warn',
  degraded: 'warn',
  failed: 'bad',
  unclean: 'bad',
};
const ADDRESSES_SHOWN = 8;

export function packagesView(snapshot: ConsoleSnapshot, services: readonly ServiceState[]): Markup {
  const { packages } = snapshot.daemon.status;
  if (packages.length === 0) return markup`<p class="muted">No packages are configured.</p>`;
  return markup`${packages.map((pkg, i) => card(snapshot, pkg, services[i]!))}`;
}

function card(snapshot: ConsoleSnapshot, pkg: PackageStatus, service: ServiceState): Markup {
  const { name, node, addresses, ready, checks = {}, reasons = [], barred = [], drain, moveFallback } = pkg;
  const programs = reportedPrograms(snapshot, pkg);
  const isUp = service.state === 'up';
  const caveat = isUp ? runningPackageWarning(pkg) : null;
  const defaultTone = caveat !== null ? 'warn' : isUp ? 'good' : 'quiet';
  const tone = service.severity === null ? defaultTone : colorForSeverity(service.severity);
  // Show the uptime only if the service is really up. `since` dates the package's internal state, which can be
  // `running` while clients are not served.
  const remarks = [drain && `draining ${pluralize(drain.connections, 'connection')}`, caveat].map((it) =>
    it ? `, ${it}` : '',
  );
  const note = isUp ? markup`up for ${elapsedTime(pkg.since)}${remarks.join('')}` : service.state;
  const others = snapshot.cluster.packages.find((it) => it.name === name)?.nodes.filter((it) => it !== node) ?? [];
  const more = addresses.length > ADDRESSES_SHOWN ? ` and ${addresses.length - ADDRESSES_SHOWN} more` : '';
  const checked = Object.entries(checks).map(([where, { passes, fails, isReplica }]) =>
    statusChip(
      passes === null || !isNodeOnline(snapshot.daemon.status, where)
        ? { tone: 'quiet', text: `${where}: unknown` }
        : passes
          ? { tone: 'good', text: where }
          : isReplica
            ? { tone: 'quiet', text: `${where} is a replica` }
            : { tone: 'bad', text: `${where}: failing${fails === undefined ? '' : ` (${fails})`}` },
    ),
  );
  const standby =
    ready === undefined
      ? []
      : ready.why.length === 0
        ? [statusChip({ tone: 'good', text: 'ready' })]
        : [statusChip({ tone: 'warn', text: ready.ok ? 'unhealthy' : 'not ready' }), ready.why.join(', ')];
  const clients = portTexts(pkg.ports ?? []).map((text) => markup`<div>${text}</div>`);
  const moves =
    others.length === 0
      ? null
      : [
          actionButton('package-move', name, 'Move', `Move ${name}`, others),
          actionButton('drill', name, 'Drill', `Drill ${name}`),
        ];
  return markup`<details class="card package is-${tone}" data-key="${name}"${htmlOpenAttribute(!isLargeCluster(snapshot.cluster))}>
<summary><span class="head">${statusIcon(tone)}<b>${name}</b>${node === null ? null : markup`<span class="holder ${nodeDisplayColor(snapshot, node)}">${node}</span>`}</span><span class="note">${note}</span></summary>
<dl>${detailRow('State', isUp ? [] : [serviceSentence(service)])}${detailRow(
    addresses.length === 1 ? 'Virtual IP' : 'Virtual IPs',
    addresses.length === 0
      ? []
      : [
          addresses
            .slice(0, ADDRESSES_SHOWN)
            .map((it) => it.replace(/\/(?:32|128)$/, ''))
            .join(', ') + more,
        ],
  )}
${detailRow('Last 10 s', clients)}${detailRow('Provider', providerTexts(snapshot, pkg))}${detailRow('Draining', drain ? [drainText(drain)] : [])}${detailRow('Planned moves', moveFallback ? [moveFallbackText(moveFallback)] : [])}
${detailRow('Programs', programChips(pkg, programs))}${detailRow('Health checks', checked)}${detailRow('Standby', standby)}
${detailRow(
  'Banned from',
  barred.map((where) => statusChip({ tone: 'warn', text: where })),
)}${renderLockStatusRow(snapshot, 'package', name)}
${detailRow('Evidence', isUp ? [service.evidence] : [])}${detailRow('Last decision', reasons.slice(0, 1).map(reasonText))}</dl>
<div class="buttons">${moves}${lockButton('package', name, pkg.locked)}</div></details>`;
}

function reasonText({ cause, text }: NonNullable<PackageStatus['reasons']>[number]): string {
  if (cause === 'first-placement') return 'initial placement';
  return text || (explainCause(cause) ?? cause);
}

/** Returns a short warning about a running package, or null if there is none. */
function runningPackageWarning({ locked, ready }: PackageStatus): string | null {
  if (ready !== undefined && ready.why.length > 0) return ready.ok ? 'no healthy standby' : 'no standby';
  return locked ? 'locked' : null;
}

/**
 * Returns the package's programs as its active node reports them, or as they are on this node if it has no active node.
 * Returns undefined if the active node has not reported.
 */
function reportedPrograms(
  snapshot: ConsoleSnapshot,
  { name, node, programs }: PackageStatus,
): ProgramStatus[] | undefined {
  return node === null
    ? programs
    : statusReportedBy(snapshot, node)?.packages.find((pkg) => pkg.name === name)?.programs;
}

/** Only the active node knows the provider's answers. */
function providerTexts(snapshot: ConsoleSnapshot, { name, node, provider }: PackageStatus): string[] {
  if (provider === undefined) return [];
  const reported =
    node === null ? undefined : statusReportedBy(snapshot, node)?.packages.find((it) => it.name === name);
  return [(reported?.provider ?? provider).addresses.map(providerAddressText).join('. ')];
}

function programChips({ programs = [], node }: PackageStatus, known: readonly ProgramStatus[] | undefined): Markup[] {
  if (known === undefined) {
    return programs.map(({ name }) =>
      statusChip({ tone: 'quiet', text: `${name}: unknown` }, `${node} has not reported the state of this program`),
    );
  }
  return known.map(({ name, state, restarts }) =>
    statusChip({
      tone: PROGRAM_TONES[state],
      text: `${name} ${stateLabel(state)}${restarts > 0 ? `, ${pluralize(restarts, 'restart')}` : ''}`,
    }),
  );
}
