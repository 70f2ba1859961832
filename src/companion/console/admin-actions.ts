/**
 * Runs admin commands from the web console. A command runs only after a dry run has shown it, only once, and only if a
 * new dry run still shows the same. The event log records who requested it.
 */

import { randomUUID } from 'node:crypto';
import type { Ms } from '../../base/time.js';
import { parseDurationWithDays } from '../../config/values/duration.js';
import type { MovedFiles, OperatorRequest } from '../../core/request.js';
import { describeFilesLeftBehind } from '../../render/wording/moved-files.js';
import type { CompanionContext } from '../service.js';
import { runBatonCommand } from './child-command.js';
import type { AdminActionRequest, ActionResult } from './protocol.js';
import { controlFor, describeRequester, type Requester } from './requester.js';

/** A dry run expires after this time, because the cluster may have changed since. */
const CONFIRM_WITHIN_MS = 2 * 60_000;
/** The maximum number of characters of a response that are written to the event log. */
const MAX_LOGGED_CHARS = 1000;

/** Two readings of the expiry of one lock differ by less than this. */
const SAME_EXPIRY_MS = 1000;

interface DryRunData {
  to?: string;
  targets?: Record<string, { to: string }>;
  files?: MovedFiles[];
}

/** The result of a dry run, with the facts that its text omits. */
interface Prediction extends ActionResult {
  /** The node or interface that baton has chosen. */
  to?: string | undefined;
  /** The expiry of the present lock, which tells it from a later one with the same owner and reason. */
  lockedUntil?: Ms | undefined;
}

function isSamePrediction(a: Prediction, b: Prediction): boolean {
  const isSameLock = Math.abs((a.lockedUntil ?? 0) - (b.lockedUntil ?? 0)) < SAME_EXPIRY_MS;
  return a.ok === b.ok && a.text === b.text && a.to === b.to && isSameLock;
}

export class AdminActions {
  readonly #context: CompanionContext;
  /** Maps each confirmation ID to the action that its dry run showed. */
  readonly #pending = new Map<string, { action: AdminActionRequest; shown: Prediction }>();

  constructor(context: CompanionContext) {
    this.#context = context;
  }

  async dryRun(action: AdminActionRequest, requester: Requester): Promise<ActionResult> {
    if (action.lasts !== '' && !parseDurationWithDays(action.lasts)) {
      return { ok: false, text: `"${action.lasts}" is not a valid duration. Enter a value such as 30m, 2h or 2d.` };
    }
    const shown = await this.#predict(action, requester);
    const outcome =
      action.kind === 'drill' ? await this.#drill(action, requester, true) : { ok: shown.ok, text: shown.text };
    if (!outcome.ok) return outcome;
    const confirmation = randomUUID();
    this.#pending.set(confirmation, { action, shown });
    setTimeout(() => this.#pending.delete(confirmation), CONFIRM_WITHIN_MS).unref();
    return { ...outcome, confirmation };
  }

  /**
   * Runs the action that a dry run showed. If the request cannot be written to the event log, it throws and does
   * nothing.
   */
  async confirm(confirmation: string, requester: Requester): Promise<ActionResult> {
    const pending = this.#pending.get(confirmation);
    if (pending === undefined) {
      return {
        ok: false,
        text: 'Nothing was changed, because this dry run has expired or was already confirmed. Close the dialog and try again.',
      };
    }
    this.#pending.delete(confirmation);
    const { action, shown } = pending;
    const present = await this.#predict(action, requester);
    if (!isSamePrediction(shown, present)) {
      const refusal =
        'Nothing was changed, because the cluster has changed since the dry run. Close the dialog and try again.';
      return {
        ok: false,
        text: present.text === shown.text ? refusal : `${refusal}\n\nThe result would now be:\n${present.text}`,
      };
    }
    const { kind, name, by, to } = action;
    const note = (step: string, more: object = {}): Promise<void> =>
      this.#context.control.note({
        event: 'console',
        cause: kind,
        ...(kind.startsWith('node-') ? { peer: name } : kind.startsWith('link-') ? {} : { package: name }),
        to: step,
        evidence: { by, ...requester, name, ...(to !== '' && { to }), ...more },
      });
    await note('asked');
    // With its destination named, a move cannot turn around if somebody else makes it in the same instant.
    const outcome = await this.#execute({ ...action, to: shown.to ?? to }, requester);
    // Ignore a failure to write the event log entry, because the user must get the command's result even if batond has
    // just exited.
    await note(outcome.ok ? 'done' : 'failed', { text: outcome.text.slice(0, MAX_LOGGED_CHARS) }).catch(
      () => undefined,
    );
    return outcome;
  }

  /** A drill begins with a move, whose dry run has none of the drill's changing figures. */
  async #predict(action: AdminActionRequest, requester: Requester): Promise<Prediction> {
    const { kind, name } = action;
    const control = controlFor(this.#context.control, requester);
    const { ok, text, data } = await control.ask(
      toOperatorRequest(kind === 'drill' ? 'package-move' : kind, action, true),
    );
    const { to, targets, files = [] } = (data ?? {}) as DryRunData;
    // The console does not copy files before a move.
    const lines = [text, ...files.map((it) => `warning: ${describeFilesLeftBehind(it)}`)];
    const { locks = [], nics } = (await this.#context.control.status()).status;
    const lock = kind.startsWith('link-')
      ? nics.find((it) => it.name === name)?.locked
      : locks.find((it) => it.name === name && kind.startsWith(it.what));
    return { ok, text: lines.join('\n'), to: to ?? targets?.[name]?.to, lockedUntil: lock?.until };
  }

  async #execute(action: AdminActionRequest, requester: Requester): Promise<ActionResult> {
    if (action.kind === 'drill') return this.#drill(action, requester, false);
    const control = controlFor(this.#context.control, requester);
    const { ok, text } = await control.ask(toOperatorRequest(action.kind, action, false));
    return { ok, text };
  }

  /**
   * Runs a drill, which is a test move of a package to a standby and back. It is not canceled when the browser
   * disconnects, because the package must return to its original node.
   */
  async #drill({ name, by }: AdminActionRequest, requester: Requester, dryRun: boolean): Promise<ActionResult> {
    const { cluster, runDir, stateDir, config } = this.#context;
    if (!cluster.packages.some((pkg) => pkg.name === name)) {
      return { ok: false, text: `Package "${name}" does not exist.` };
    }
    const pathArgs = ['--run-dir', runDir, '--state-dir', stateDir, '--config', config];
    const requesterArgs = [`--by=${by}`, `--on-behalf-of=${describeRequester(requester)}`];
    const args = ['drill', name, ...(dryRun ? ['--dry-run'] : []), '--json', ...requesterArgs, ...pathArgs];
    // The limit is a whole day, because a drill that is killed leaves the package on the other node.
    const { stdout, stderr } = await runBatonCommand(args, { timeoutMs: 24 * 3_600_000 });
    try {
      const { ok, text, error } = JSON.parse(stdout) as Partial<ActionResult> & { error?: { message?: string } };
      return { ok: ok === true, text: text ?? error?.message ?? stderr };
    } catch {
      return { ok: false, text: stderr.trim() || 'The command "baton drill" ended without any output.' };
    }
  }
}

function toOperatorRequest(
  ask: Exclude<AdminActionRequest['kind'], 'drill'>,
  { name, by, to, reason, lasts }: AdminActionRequest,
  dryRun: boolean,
): OperatorRequest {
  const forMs = parseDurationWithDays(lasts);
  const lock = { owner: by, reason: reason || 'no reason given', ...(forMs ? { forMs } : {}), dryRun };
  const move = { ...(to !== '' && { to }), dryRun };
  switch (ask) {
    case 'package-move':
      return { ask, package: name, ...move };
    case 'package-lock':
      return { ask, package: name, ...lock };
    case 'package-unlock':
      return { ask, package: name, dryRun };
    case 'node-lock':
      return { ask, node: name, ...lock };
    case 'node-unlock':
      return { ask, node: name, dryRun };
    case 'link-switch':
      return { ask, net: name, ...move };
    case 'link-lock':
      return { ask, nic: name, ...lock };
    case 'link-unlock':
      return { ask, nic: name, dryRun };
  }
}
