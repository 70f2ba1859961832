/** Formats event log entries as single lines, and formats the decisions that `baton why` shows. */

import { hasTrait } from '../../core/event-catalog.js';
import type { JournalLine } from '../../core/reporting/daemon-status.js';
import type { DecisionExplanation } from '../../core/status.js';
import { decisionCauseText, decisionHeadline, formatEvidenceItem } from '../events/decision.js';
import { eventSentence } from '../events/sentence.js';
import type { Colorizer } from './colors.js';
import { formatTimeSpan } from './words.js';

function paintEvent(line: JournalLine, paint: Colorizer): string {
  const text = line.event.padEnd(15);
  if (hasTrait(line, 'severe')) return paint.bad(text);
  return hasTrait(line, 'recovery') ? paint.good(text) : text;
}

/**
 * Formats a value for display. Numbers are rounded to three decimals and brackets are omitted, because neither helps
 * the reader.
 */
function valueText(value: unknown): string {
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return String(Math.round(value * 1000) / 1000);
  if (Array.isArray(value)) return value.length === 0 ? 'none' : value.map(valueText).join(' ');
  if (value === null) return 'none';
  return typeof value === 'object' ? evidenceText(value as Record<string, unknown>) || 'none' : JSON.stringify(value);
}

/** Formats evidence as a list: `{ a: 1, b: "x", c: ["y", "z"] }` becomes `a 1, b x, c y z`. */
export function evidenceText(evidence: Record<string, unknown>): string {
  return Object.entries(evidence)
    .map(([key, value]) => `${key} ${valueText(value)}`)
    .join(', ');
}

/** Returns `time node event sentence [cause]`. With `hasEvidence`, the brackets also hold the previous state and the evidence. */
export function eventText(line: JournalLine, paint: Colorizer, hasEvidence = false): string {
  const evidence = evidenceText({ ...(line.from !== undefined && { from: line.from }), ...line.evidence });
  const codes = hasEvidence && evidence !== '' ? `${line.cause}; ${evidence}` : line.cause;
  return `${paint.dim(line.time)} ${line.node} ${paintEvent(line, paint)} ${eventSentence(line)} ${paint.dim(`[${codes}]`)}`;
}

/** Formats one decision: what was decided, when and why. With `hasEvidence`, the evidence follows. */
export function decisionText(
  decision: DecisionExplanation,
  now: number,
  paint: Colorizer,
  hasEvidence: boolean,
  isCauseStated = false,
): string[] {
  const evidence = Object.entries(decision.evidence)
    .map(([key, value]) => formatEvidenceItem(key, value))
    .map(([label, value]) => `    ${label}: ${valueText(value)}`);
  const about = decisionHeadline(decision);
  const headline = `${paint.bold(about)} ${paint.dim(`(${formatTimeSpan(now - decision.at)} ago)`)}`;
  return [
    ...(isCauseStated
      ? [`${headline} ${paint.dim(`[${decision.cause}]`)}`]
      : [headline, `  cause: ${decisionCauseText(decision.cause)}`]),
    ...(hasEvidence && evidence.length > 0 ? ['  evidence:', ...evidence] : []),
  ];
}
