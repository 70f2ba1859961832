/** Shows the progress of drains while a command waits, and adds their state to its result. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Control } from '../client/control.js';
import { PLANNED_MOVE_KINDS, type OperatorRequest } from '../core/request.js';
import { drainNotes } from '../render/text/relay-text.js';
import type { OperatorResult } from './operator-request.js';
import type { ProgressLine } from './progress-line.js';
import { printLines } from './terminal.js';

const TERMINAL_INTERVAL_MS = 500;
const LOG_INTERVAL_MS = 5000;

/** Shows the drain that ends last, until the signal is aborted. Without a terminal, each update is a line of its own. */
export async function showDrains(control: Control, line: ProgressLine, signal: AbortSignal): Promise<void> {
  const { isTTY } = process.stderr;
  try {
    for (;;) {
      await sleep(isTTY ? TERMINAL_INTERVAL_MS : LOG_INTERVAL_MS, undefined, { signal });
      const { packages } = (await control.status()).status;
      signal.throwIfAborted();
      const draining = packages.filter(({ drain }) => drain);
      const [text] = drainNotes(draining.sort((a, b) => b.drain!.remainingMs - a.drain!.remainingMs));
      if (text === undefined) line.end();
      else if (isTTY) line.show(text);
      else printLines('stderr', [text]);
    }
  } catch {
    // Either the request has been answered, or its response reports what went wrong.
  }
}

/** Adds the drains that go on after a move, and those that have ended since `startedAt`, to the move's result. */
export async function withDrains(
  control: Control,
  request: OperatorRequest,
  result: OperatorResult,
  startedAt: number,
): Promise<OperatorResult> {
  if (!PLANNED_MOVE_KINDS.some((kind) => kind === request.ask) || ('dryRun' in request && request.dryRun)) {
    return result;
  }
  // The move has succeeded even if the daemon stops now.
  const all = (await control.status().catch(() => null))?.status.packages ?? [];
  const withinMs = performance.now() - startedAt;
  const packages = all.filter(
    (pkg) => (!('package' in request) || pkg.name === request.package) && drainNotes([pkg], withinMs).length > 0,
  );
  if (packages.length === 0) return result;
  const drains = Object.fromEntries(packages.map(({ name, drain, lastDrain }) => [name, lastDrain ?? drain]));
  return {
    text: [result.text, ...drainNotes(packages, withinMs)].join('\n'),
    data: { ...(result.data as object | undefined), drains },
  };
}
