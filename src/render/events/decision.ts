/** Formats the decisions that `baton why` prints. The JSON output keeps the codes and the keys of the evidence. */

import type { DecisionExplanation, NodeStatus } from '../../core/status.js';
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

/** The causes that a decision about an interface already names as the interface's or the port's new state. */
const NIC_STATE_CAUSES = [
  'missing',
  'admin',
  'carrier',
  'silent',
  'deaf',
  'mute',
  'unreachable',
  'split',
  'one-way',
  'isolated',
  'small-frames',
  'port',
  'port-tested',
];
/** The causes of decisions whose text is the cause itself. */
const SELF_EVIDENT_CAUSES = ['done', 'key-file', 'clock-rate'];

/**
 * A decision with the cause `observed` only records what the kernel reported, so it needs `--verbose`. The record of a network's
 * addresses and routes is never shown without a standby interface, because nothing uses it then.
 */
export function isDecisionShown(
  { subject, cause }: DecisionExplanation,
  { nets, nics }: NodeStatus,
  isVerbose: boolean,
): boolean {
  if (cause !== 'observed') return true;
  const hasStandby = nics.some((nic) => nic.role === 'standby' && (nic.nets ?? [nic.net]).includes(subject));
  return isVerbose && (hasStandby || !nets.some(({ name }) => name === subject));
}

/** Returns whether the decision's headline already gives the cause, so that a line for the cause would repeat it. */
export function statesItsCause(
  { subject, cause, to, evidence }: DecisionExplanation,
  { packages, nics }: NodeStatus,
): boolean {
  if (SELF_EVIDENT_CAUSES.includes(cause)) return true;
  // Only a package's change of state on this node has no reason in its text.
  if (packages.some(({ name }) => name === subject)) return to === undefined;
  const isPortChoice = 'to' in evidence && !cause.startsWith('port');
  return nics.some(({ name }) => name === subject) && NIC_STATE_CAUSES.includes(cause) && !isPortChoice;
}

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
