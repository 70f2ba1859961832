/**
 * Runs admin commands from the web console. A command runs only after a dry run has shown it, and only once. The event
 * log records who requested it.
 */

import { randomUUID } from 'node:crypto';
import { parseDuration } from '../../config/values/duration.js';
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

export class AdminActions {
  readonly #context: CompanionContext;
  /** Maps each confirmation ID to the action that its dry run showed. */
  readonly #pending = new Map<string, AdminActionRequest>();

  constructor(context: CompanionContext) {
    this.#context = context;
  }

  async dryRun(action: AdminActionRequest, requester: Requester): Promise<ActionResult> {
    if (action.lasts !== '' && !parseDuration(action.lasts)) {
      return { ok: false, text: `"${action.lasts}" is not a valid duration. Enter a value such as 30m or 2h.` };
    }
    const outcome = await this.#execute(action, requester, true);
    if (!outcome.ok) return outcome;
    const confirmation = randomUUID();
    this.#pending.set(confirmation, action);
    setTimeout(() => this.#pending.delete(confirmation), CONFIRM_WITHIN_MS).unref();
    return { ...outcome, confirmation };
  }

  /**
   * Runs the action that a dry run showed. If the request cannot be written to the event log, it throws and does
   * nothing.
   */
  async confirm(confirmation: string, requester: Requester): Promise<ActionResult> {
    const action = this.#pending.get(confirmation);
    if (action === undefined) {
      return {
        ok: false,
        text: 'Nothing was changed, because this dry run has expired or was already confirmed. Close the dialog and try again.',
      };
    }
    this.#pending.delete(confirmation);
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
    const outcome = await this.#execute(action, requester, false);
    // Ignore a failure to write the event log entry, because the user must get the command's result even if batond has
    // just exited.
    await note(outcome.ok ? 'done' : 'failed', { text: outcome.text.slice(0, MAX_LOGGED_CHARS) }).catch(
      () => undefined,
    );
    return outcome;
  }

  async #execute(action: AdminActionRequest, requester: Requester, dryRun: boolean): Promise<ActionResult> {
    if (action.kind === 'drill') return this.#drill(action, requester, dryRun);
    const control = controlFor(this.#context.control, requester);
    const { ok, text, data } = await control.ask(toOperatorRequest(action.kind, action, dryRun));
    // The console does not copy files before a move.
    const { files = [] } = (data ?? {}) as { files?: MovedFiles[] };
    return { ok, text: [text, ...files.map((it) => `warning: ${describeFilesLeftBehind(it)}`)].join('\n') };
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
  const forMs = parseDuration(lasts);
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
