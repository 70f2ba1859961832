/**
 * Renders the HTML report of an audit: the cluster with its single points of failure, their fixes, and every simulated
 * fault.
 */

import { parseFault } from '../../../drivers/scenario/fault.js';
import {
  diagramElementKey,
  type TopologyDiagramElement,
  type DiagramElementMark,
} from '../../render/charts/diagram-element.js';
import { formatDurationLabel } from '../../render/charts/format-time.js';
import type { ScenarioLayout } from '../../render/charts/site-layout.js';
import { renderTopology } from '../../render/charts/topology.js';
import { markup, type MarkupContent, type Markup } from '../../render/html/markup.js';
import { renderPage, renderSection, renderTable, type SummaryFact } from '../../render/html/page.js';
import { colorNameForNode } from '../../render/html/palette.js';
import { summarizeVerdict, type VerdictSummary } from '../what-if/acceptance/summary.js';
import type { AuditVerdict } from '../what-if/acceptance/verdict.js';
import { describeUnjudged } from '../what-if/acceptance/wording.js';
import { servicesLostIn, type FailureEffect, type AuditCaseResult } from '../what-if/audit-case.js';
import type { AuditResult } from '../what-if/audit.js';
import { physicalNicName } from '../what-if/components.js';
import { revealsSinglePointOfFailure } from '../what-if/finding.js';
import { outageLabel } from './downtime-labels.js';
import { diagramElementsAffectedBy } from './part.js';

/** Returns the audit report as one self-contained HTML page. */
export function renderAuditReport(audit: AuditResult & { verdict?: AuditVerdict }): string {
  const {
    cluster,
    from,
    node,
    setting: layout,
    findings,
    singles,
    doubles,
    cautions,
    assumed,
    trouble,
    tried,
    unjudged,
  } = audit;
  const summary = audit.verdict ? summarizeVerdict(audit.verdict) : null;
  const names = layout.nodes.map(({ name }) => name);
  const survived = singles
    .filter((caseResult) => !revealsSinglePointOfFailure(caseResult) && servicesLostIn(caseResult).length === 0)
    .flatMap(({ effects }) => effects.map(({ downtimeMs }) => downtimeMs));
  const longest = Math.max(0, ...survived);
  const drawing = renderTopology({
    title: `Topology of cluster ${cluster}, with its single points of failure`,
    layout,
    marks: auditTopologyDiagramMarks(audit),
    toneOf: (name) => colorNameForNode(names, name),
    notes: {},
  });
  const source = from === 'live' ? `the current state reported by ${node ?? 'batond'}` : 'the configuration file';
  return renderPage({
    title: `Audit of cluster ${cluster}`,
    lead: `Each fault below was simulated, starting from ${source}. The real cluster was not affected.`,
    facts: [
      ...(summary === null ? [] : [resultFact(audit.verdict!)]),
      {
        name: 'single points of failure',
        value: findings.length + unjudged.length === 0 ? 'none' : String(findings.length),
        tone: findings.length + unjudged.length === 0 ? 'good' : 'bad',
      },
      { name: 'faults simulated', value: String(tried) },
      {
        name: 'longest downtime with automatic recovery',
        value: longest === 0 ? 'below 5 ms' : formatDurationLabel(longest),
      },
    ],
    failures: [...unjudged.map(describeUnjudged), ...trouble],
    body: [
      summary && renderSection('Result', resultOf(summary)),
      renderSection('Topology', markup`<figure>${drawing}${LEGEND}</figure>`),
      findings.length === 0 ? null : renderSection('Single points of failure', findingTable(audit)),
      cautions.length === 0 ? null : renderSection('Other warnings', listOf(cautions)),
      renderSection('Effect of each fault', trialTable(singles)),
      doubles === null
        ? null
        : renderSection('Pairs of faults that cause damage only in combination', doublesTable(doubles)),
      assumed.length === 0 ? null : renderSection('Assumptions', listOf(assumed)),
      renderSection('About this report', provenanceOf(audit)),
    ],
  });
}

function resultFact({ isAccepted }: AuditVerdict): SummaryFact {
  return { name: 'result', value: isAccepted ? 'passed' : 'failed', tone: isAccepted ? 'good' : 'bad' };
}

function resultOf({ headline, failures, improvements, notes }: VerdictSummary): Markup {
  const better = improvements.length === 0 ? null : markup`<p>These are better than before:</p>${listOf(improvements)}`;
  return markup`<p>${headline}</p>${listOf([...failures, ...notes])}${better}`;
}

function provenanceOf({
  version,
  date,
  fileDigest,
  digest,
  verdict,
}: AuditResult & { verdict?: AuditVerdict }): Markup {
  const earlier = verdict?.comparison;
  return listOf([
    `Version: baton ${version}`,
    `Date: ${date.slice(0, 10)} ${date.slice(11, 19)} UTC`,
    `SHA-256 digest of the configuration file: ${fileDigest}`,
    `Digest of its settings, as "baton check" prints it: ${digest.slice(0, 12)}`,
    ...(earlier ? [`SHA-256 digest of ${earlier.path}: ${earlier.fileDigest}`] : []),
  ]);
}

const LEGEND = markup`<figcaption>A red component with a square badge is a single point of failure, and its number refers to the table below. If an amber component fails, the cluster recovers after the downtime shown on its badge. Components that are down now are labeled "down". An unmarked component can fail without affecting clients. Standby interfaces have a dashed frame.</figcaption>`;

/** Returns the marks for the topology diagram, keyed by `diagramElementKey`. */
export function auditTopologyDiagramMarks({
  setting: layout,
  findings,
  singles,
  down,
}: Pick<AuditResult, 'setting' | 'findings' | 'singles' | 'down'>): Map<string, DiagramElementMark> {
  const marks = new Map<string, DiagramElementMark>();
  for (const key of down.flatMap((fault) => diagramElementsAffectedBy(parseFault(fault))).map(diagramElementKey)) {
    marks.set(key, { state: 'broken', badges: ['down'], text: 'this component is down now' });
  }
  findings.forEach(({ kind, name, text, faults }, i) => {
    const shown = singles
      .filter((caseResult) => faults.includes(caseResult.faults.join(', ')))
      .flatMap(({ parts }) => parts);
    const itself = shown.find((one) => one.kind === kind && one.name === name);
    // A finding about the cluster as a whole is marked on every component whose failure reveals it.
    const drawn = (itself ? [itself] : shown).flatMap((part) => toDiagramParts(layout, part));
    for (const key of new Set(drawn.map(diagramElementKey))) {
      const before = marks.get(key);
      const description = `${i + 1}: ${text}`;
      marks.set(key, {
        state: 'single',
        badges: [...(before?.badges ?? []), String(i + 1)],
        text: before ? `${before.text}; ${description}` : description,
      });
    }
  });
  const downtimes = new Map<string, number>();
  for (const { parts, effects } of singles) {
    for (const key of parts.flatMap((part) => toDiagramParts(layout, part)).map(diagramElementKey)) {
      downtimes.set(key, Math.max(downtimes.get(key) ?? 0, ...effects.map(({ downtimeMs }) => downtimeMs)));
    }
  }
  for (const [key, ms] of downtimes) {
    if (ms > 0 && !marks.has(key)) {
      marks.set(key, {
        state: 'repaired',
        badges: [formatDurationLabel(ms)],
        text: `a failure causes ${formatDurationLabel(ms)} of downtime`,
      });
    }
  }
  return marks;
}

/**
 * Maps a component to parts of the diagram. A switch with several networks is drawn once per network, a daemon as its
 * node, and a network as its switches.
 */
function toDiagramParts(
  layout: ScenarioLayout,
  { kind, name, node }: AuditCaseResult['parts'][number],
): TopologyDiagramElement[] {
  switch (kind) {
    case 'NIC':
      return [{ kind: 'nic', node: node ?? '', nic: name.slice((node ?? '').length + 1) }];
    case 'card':
      return layout.nodes
        .filter((one) => one.name === node)
        .flatMap(({ nics }) => nics.filter((nic) => `${node}.${physicalNicName(nic.name)}` === name))
        .map((nic) => ({ kind: 'nic', node: node!, nic: nic.name }));
    case 'node':
    case 'daemon':
    case 'routing daemon':
      return [{ kind: 'node', name }];
    case 'switch':
      return layout.switches.filter((one) => one.name.split('/')[0] === name).map((one) => ({ kind, name: one.name }));
    case 'trunk':
      return layout.trunks
        .filter((one) => one.ends.map((end) => end.split('/')[0]).join('-') === name)
        .map((one) => ({ kind, name: one.name }));
    case 'net':
      return switchesOfNet(layout, name).map((one) => ({ kind: 'switch', name: one }));
    case 'target':
      return layout.clients
        .filter(({ addresses }) => addresses.includes(name))
        .map((one) => ({ kind: 'client', name: one.name }));
    case 'arbiter':
      return [{ kind: 'arbiter' }];
    case 'serial line':
      return [{ kind: 'serial' }];
    case 'provider':
    case 'service':
      return [];
  }
}

function switchesOfNet({ nodes }: ScenarioLayout, net: string): string[] {
  const nics = nodes.flatMap((node) => node.nics.filter((nic) => nic.net === net));
  return [...new Set(nics.flatMap(({ cables }) => cables.map((cable) => cable.switch)))];
}

function findingTable({ findings }: AuditResult): Markup {
  const columns = [{ title: 'no.' }, { title: 'problem' }, { title: 'simulated faults' }, { title: 'fix' }];
  const rows = findings.map(
    ({ text, faults, cure }, i) =>
      markup`<tr><td><span class="tag bad">${i + 1}</span></td><td>${text}</td><td class="faults">${faults.map((fault) => markup`<div><code>${fault}</code></div>`)}</td><td>${cure}</td></tr>`,
  );
  return renderTable('Single points of failure', columns, rows);
}

function trialTable(caseResults: readonly AuditCaseResult[]): Markup {
  const columns = [
    { title: 'fault' },
    { title: 'affected' },
    { title: 'downtime', number: true },
    { title: 'active node afterwards' },
  ];
  return renderTable('Faults', columns, caseResults.map(trialRow));
}

function doublesTable(doubles: readonly AuditCaseResult[]): Markup {
  return doubles.length === 0 ? markup`<p>None.</p>` : trialTable(doubles);
}

function trialRow(caseResult: AuditCaseResult): Markup {
  const { faults, effects, twoHolders } = caseResult;
  const downtimes = effects.filter(({ ms, before, after }) => ms > 0 || before !== after);
  const lines = (content: (effect: FailureEffect) => MarkupContent): MarkupContent =>
    downtimes.map((one) => markup`<div>${content(one)}</div>`);
  const nothing = downtimes.length + twoHolders.length === 0 ? markup`<span class="muted">nothing</span>` : null;
  const twice = twoHolders.map(
    ({ nodes, address, ms }) =>
      markup`<div class="unmet">Split brain: ${nodes.join(' and ')} both answer for ${address} for ${formatDurationLabel(ms)}</div>`,
  );
  return markup`<tr><td class="faults">${faults.map((fault) => markup`<div><code>${fault}</code></div>`)}</td><td>${nothing}${lines(({ subject }) => subject)}${twice}</td><td class="number">${lines(longText)}</td><td>${lines(heldText)}</td></tr>`;
}

function longText({ downtimeMs, forGood }: FailureEffect): MarkupContent {
  if (forGood) return markup`<span class="unmet">until repaired</span>`;
  return outageLabel(downtimeMs);
}

function heldText({ before, after }: FailureEffect): string {
  if (after === null) return 'none';
  return before === null || before === after ? after : `${after} (was ${before})`;
}

function listOf(texts: readonly string[]): Markup {
  return markup`<ul>${texts.map((text) => markup`<li>${text}</li>`)}</ul>`;
}
