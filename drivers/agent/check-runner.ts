/** Runs one health check for each `run-check` action, and replies with exactly one `check-answered` input. */

import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CheckTarget } from '../../src/base/cluster.js';
import { traitsOfCheck } from '../../src/base/configured/check-kinds.js';
import { secretsInCommand } from '../../src/base/configured/secret.js';
import type { Ms } from '../../src/base/time.js';
import type { AgentOutcome, CheckFailure } from '../../src/core/input.js';
import { lastOutputLine } from '../../src/core/reporting/journal.js';
import { keeperExecutablePath } from '../keeper/unit.js';
import type { HealthCheckResultInput, RunHealthCheckAction } from './agent-port.js';
import { DIRECT_SPAWN_RESERVATION, type CommandSpawnReservation } from './child.js';
import { whyDnsCheckFails } from './dns-check.js';
import { whyHttpCheckFails } from './http-check.js';
import { whyInterfaceCheckFails } from './interface-check.js';
import { getCommandLauncher, type CommandLauncherClient } from './launcher.js';
import { whyProcessCheckFails } from './process-check.js';
import { runConfiguredCommand } from './run-once.js';

/**
 * If a check's timeout fires this much too late, this process was stalled, so the timeout says nothing about the
 * service.
 */
const OWN_STALL_MS: Ms = 200;
/**
 * A health check whose attempts give no result keeps its previous verdict for this long. After that, each such attempt
 * counts as a failure.
 */
export const UNKNOWN_CHECK_RESULT_GRACE_MS: Ms = 15_000;
/** The exit codes of `baton-keeper --exists`. */
const PRESENT = 0;
const ABSENT = 3;

/** The reason why the health check fails, or null if it passes. */
type Result = CheckFailure | null;

/** The failures that prove that the service has ended. A process that is only stopped may continue. */
const CONCLUSIVE: readonly CheckFailure['code'][] = ['refused', 'no-process', 'process-zombie'];

/** Turns `unknown` results that go on for too long into failures, so that no check keeps an old pass forever. */
export class UnknownCheckResultTimeout {
  /** For each check, the time of the first of its consecutive `unknown` results. */
  readonly #since = new Map<string, Ms>();

  limit(
    { package: name, check, withinMs }: RunHealthCheckAction,
    answer: HealthCheckResultInput,
    now: Ms,
  ): HealthCheckResultInput {
    const key = JSON.stringify([name, check, withinMs]);
    if (answer.result !== 'unknown') {
      this.#since.delete(key);
      return answer;
    }
    const since = this.#since.getOrInsert(key, now);
    return now - since < UNKNOWN_CHECK_RESULT_GRACE_MS ? answer : { ...answer, result: 'fails' };
  }
}

/** Runs one health check. Aborting `ending` cancels the check and kills its command. */
export async function runCheck(
  { id, check, withinMs, watch }: RunHealthCheckAction,
  ending = new AbortController(),
  launcher: CommandLauncherClient | null = getCommandLauncher(),
): Promise<HealthCheckResultInput> {
  const needsLauncher = launcher !== null && traitsOfCheck(check).needsLauncher;
  // Time spent waiting for the launcher (the process that runs check commands) does not count toward the check's
  // timeout.
  const slot = needsLauncher ? await launcher.reserve() : DIRECT_SPAWN_RESERVATION;
  if (slot === null || ending.signal.aborted) {
    slot?.release();
    const failure = { code: 'no-launcher', detail: String(launcher?.problem) } as const;
    return { kind: 'check-answered', id, result: 'unknown', failure };
  }
  const startedAt = performance.now();
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<Result>(
    (resolve) => (timer = setTimeout(resolve, withinMs, { code: 'timed-out', withinMs }).unref()),
  );
  const failure = await Promise.race([probe(check, withinMs, ending.signal, slot), late]).catch(failureOfError);
  clearTimeout(timer);
  slot.release();
  // Only a failed probe is aborted. One that passed has already finished, and aborting it would cost more than the
  // probe did.
  if (failure !== null) ending.abort();
  const isInconclusive = slot.isLost() || performance.now() - startedAt > withinMs + OWN_STALL_MS;
  const result = failure === null ? 'passes' : isInconclusive ? 'unknown' : 'fails';
  const isGone = watch && failure !== null && CONCLUSIVE.includes(failure.code);
  return { kind: 'check-answered', id, result, ...(failure && { failure }), ...(isGone && { isGone }) };
}

function failureOfError(error: unknown): CheckFailure {
  const detail = errorText(error);
  return detail === 'ECONNREFUSED' ? { code: 'refused' } : { code: 'error', detail };
}

function errorText(error: unknown): string {
  // A name such as localhost has several addresses, and the first may be of a family that the host has disabled.
  if (error instanceof AggregateError) {
    const texts = error.errors.map(errorText);
    return texts.find((text) => text !== 'EADDRNOTAVAIL' && text !== 'EAFNOSUPPORT') ?? texts.join(', ');
  }
  return (error as NodeJS.ErrnoException).code ?? (error instanceof Error ? error.message : String(error));
}

function probe(check: CheckTarget, withinMs: Ms, signal: AbortSignal, slot: CommandSpawnReservation): Promise<Result> {
  switch (check.kind) {
    case 'tcp':
      return checkTcp(check.host, check.port, signal);
    case 'http':
      return whyHttpCheckFails(check, signal);
    case 'dns':
      return whyDnsCheckFails(check, signal);
    case 'interface':
      return Promise.resolve(whyInterfaceCheckFails(check.name));
    case 'command':
      return checkCommand(check, withinMs, signal, slot);
    case 'process':
      return whyProcessCheckFails(check.name, signal);
    case 'file':
      return checkFile(check, withinMs, signal, slot);
  }
}

function checkTcp(host: string, port: number, signal: AbortSignal): Promise<Result> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port });
    const end = (): void => void socket.destroy();
    signal.addEventListener('abort', end, { once: true });
    socket.once('error', reject).once('connect', () => {
      // If nothing listens on a local port, the kernel may choose that port as the source and connect the socket to itself.
      const isItself = socket.localPort === socket.remotePort && socket.localAddress === socket.remoteAddress;
      resolve(isItself ? { code: 'refused' } : null);
      // A reset leaves no TIME_WAIT socket behind that would keep the service from binding its port.
      if (isItself) socket.resetAndDestroy();
      else end();
    });
  });
}

async function checkCommand(
  { command, user }: Extract<CheckTarget, { kind: 'command' }>,
  withinMs: Ms,
  signal: AbortSignal,
  slot: CommandSpawnReservation,
): Promise<Result> {
  const secrets = secretsInCommand(command);
  const { outcome, output } = await runConfiguredCommand(command, { withinMs, signal, user, secrets }, () => slot);
  if (outcome.how === 'exited' && outcome.code === 0) return null;
  return failureOfCommand(outcome, withinMs, lastOutputLine(output));
}

function failureOfCommand(outcome: AgentOutcome, withinMs: Ms, lastLine = ''): CheckFailure {
  switch (outcome.how) {
    case 'exited':
      return { code: 'exit-code', exitCode: outcome.code, lastLine };
    case 'killed':
      return { code: 'killed', signal: outcome.signal, lastLine };
    case 'refused':
      return { code: 'error', detail: outcome.text };
    case 'timed-out':
    case 'ended':
      return { code: 'command-timed-out', withinMs, lastLine };
  }
}

/** For each path, the probes that have outlived their timeout. A hung file system may keep them alive even after SIGKILL. */
const hungProbes = new Map<string, Promise<unknown>>();

async function checkFile(
  { path, isThere }: Extract<CheckTarget, { kind: 'file' }>,
  withinMs: Ms,
  signal: AbortSignal,
  slot: CommandSpawnReservation,
): Promise<Result> {
  if (hungProbes.has(path)) return { code: 'file-system-hangs' };
  const probe = runConfiguredCommand([keeperExecutablePath(), '--exists', path], { withinMs, signal }, () => slot);
  const markHung = (): void => void hungProbes.set(path, probe);
  signal.addEventListener('abort', markHung, { once: true });
  const { outcome, output } = await probe;
  signal.removeEventListener('abort', markHung);
  if (hungProbes.get(path) === probe) hungProbes.delete(path);
  if (outcome.how !== 'exited') return failureOfCommand(outcome, withinMs);
  const result = judgeExistence(outcome.code, isThere);
  if (result !== undefined) return result;
  return output === '' ? failureOfCommand(outcome, withinMs) : { code: 'error', detail: output };
}

function judgeExistence(code: number, isThere: boolean): Result | undefined {
  if (code === PRESENT) return isThere ? null : { code: 'file-exists' };
  if (code === ABSENT) return isThere ? { code: 'no-file' } : null;
  return undefined;
}

/**
 * Runs many file checks in one process. A result is null if its check must run alone to get a clear answer, so that one
 * hung file system cannot fail the checks of other paths.
 */
export async function runFileChecksTogether(
  actions: readonly RunHealthCheckAction[],
  ending: AbortController,
): Promise<(HealthCheckResultInput | null)[]> {
  const paths = actions.flatMap(({ check }) =>
    check.kind === 'file' && !hungProbes.has(check.path) ? check.path : [],
  );
  const withinMs = Math.min(...actions.map((action) => action.withinMs));
  const probe = runConfiguredCommand([keeperExecutablePath(), '--exists-each', ...paths], {
    withinMs,
    signal: ending.signal,
  });
  const answer = await Promise.race([probe, sleep(withinMs, null, { ref: false })]);
  if (answer === null) ending.abort();
  const codes = answer?.outcome.how === 'exited' && answer.outcome.code === 0 ? answer.output : '';
  const byPath = new Map(paths.map((path, i) => [path, Number(codes[i])]));
  return actions.map(({ id, check }) => {
    const failure = check.kind === 'file' ? judgeExistence(byPath.get(check.path) ?? NaN, check.isThere) : undefined;
    if (failure === undefined) return null;
    return { kind: 'check-answered', id, result: failure ? 'fails' : 'passes', ...(failure && { failure }) };
  });
}
