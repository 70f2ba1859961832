/** Formats the decisions that `baton why` prints. The JSON output keeps the codes and the keys of the evidence. */
import type { DecisionExplanation } from '../../core/status.js';
import { explainCause } from './causes.js';
import { runStatePhrase } from './sentence.js';
import { lookUpCode, nodeStateLabel } from './states.js';

const EVIDENCE_LABELS: Readonly<Record<string, string>> = {
  hears: 'receives from',
  heardBy: 'received by',
  unheardBy: 'not received by',
  undecided: 'no result yet from',
  epoch: 'assigned in cluster state version',
  version: 'cluster state version',
  leftMs: 'time left',
  nodes: 'other nodes',
  before: 'previous node',
  why: 'reason',
};

/** Returns a headline that names the subject once. */
export function decisionHeadline({ subject, text, to }: DecisionExplanation): string {
  if (to !== undefined) return `${subject} ${runStatePhrase(to)} on this node`;
  return text.startsWith(`${subject}:`) || text.startsWith(`${subject} `) ? text : `${subject}: ${text}`;
}

/** Returns the explanation followed by the code, or only the code if it has no explanation. */
export function decisionCauseText(cause: string): string {
  const clause = cause === 'done' ? 'the operation has finished' : explainCause(cause);
  return clause === undefined ? cause : `${clause} [${cause}]`;
}

/** Returns the label and the value to print for one item of evidence. An unknown key is split into words. */
export function formatEvidenceItem(key: string, value: unknown): [label: string, value: unknown] {
  const isDuration = key.endsWith('Ms') && (typeof value === 'number' || value === null);
  const name = isDuration ? key.slice(0, -2) : key;
  const label = lookUpCode(EVIDENCE_LABELS, key) ?? name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  if (isDuration && typeof value === 'number') return [label, `${Math.round(value * 10) / 10} ms`];
  if (key === 'why' && Array.isArray(value) && value.length > 0) return [label, value.join('; ')];
  if (key === 'nodes' && typeof value === 'object' && value !== null && !Array.isArray(value)) {
    const states = Object.entries(value).map(([node, state]) => [node, nodeStateLabel(String(state))]);
    return [label, Object.fromEntries(states)];
  }
  return [label, value];
}
