/** Watches a configuration file that batond did not use at startup, for the alarm `file-not-applied` (rule F8). */

import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { configTextId, rollbackOfText, type RevisionRecord } from '../../base/configured/revision-record.js';
import type { AlarmFacts } from '../../core/reporting/alarm.js';
import { runConfigReaderProcess, type ParsedConfigFile } from '../startup/reader.js';
import type { PreflightResult } from '../startup/startup-config.js';

const CHECK_INTERVAL_MS = 500;

export interface UnappliedFileWatch {
  path: string;
  ready: PreflightResult;
  diskText: () => Promise<string | null>;
  active: () => { record: RevisionRecord; digest: string };
  /** Receives null once the file is applied. */
  report: (facts: AlarmFacts['file-not-applied'] | null) => void;
  withdrawDraft: () => void;
}

/** Reports the file until it matches the active configuration, or until `signal` is aborted. */
export async function watchUnappliedFile(watch: UnappliedFileWatch, signal: AbortSignal): Promise<void> {
  const { path, ready, report } = watch;
  if (ready.unapplied === undefined) return;
  report({ path, problem: ready.unapplied, ...(ready.rollback && { rollback: ready.rollback }) });
  let { draft } = ready;
  let seen: { text: string | null; digest: string | null } | null = null;
  let problem = ready.unapplied;
  let wasApplied = false;
  while (!signal.aborted) {
    const text = await watch.diskText();
    if (seen === null || text !== seen.text) {
      const reading: ParsedConfigFile | null =
        text === null ? null : await runConfigReaderProcess({ ask: 'text', text }).catch(() => null);
      const hasChanged = seen !== null;
      seen = { text, digest: reading?.cluster.digest ?? null };
      if (hasChanged) problem = reading === null ? 'unusable' : 'edited';
      // The digest leaves out the path of the key file, which may be what made the file unusable.
      if (reading !== null && !existsSync(reading.cluster.key)) [problem, seen.digest] = ['unusable', null];
    }
    if (signal.aborted) return;
    if (draft !== undefined && seen.digest !== draft.digest) {
      draft = undefined;
      watch.withdrawDraft();
    }
    const { record, digest } = watch.active();
    const isApplied = seen.digest !== null && (seen.digest === digest || configTextId(text!) === record.onDisk);
    const rollback = problem === 'edited' && text !== null ? rollbackOfText(record, text) : {};
    if (!isApplied || !wasApplied) report(isApplied ? null : { path, problem, ...rollback });
    wasApplied = isApplied;
    // A revision on probation may still be rolled back, which leaves the file unapplied again.
    if (isApplied && record.running.fallback === undefined) return;
    await sleep(CHECK_INTERVAL_MS, null, { ref: false });
  }
}
