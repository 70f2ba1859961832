/** Looks for the machine whether a service on this host is well, once for each `run-check`. Every look ends with one `check-answered`. */
import { readFileSync } from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import { connect } from 'node:net';
import { basename } from 'node:path';
import type { CheckTarget } from '../../src/config/cluster.js';
import type { AgentOutcome, Ms } from '../../src/input.js';
import { lastLine } from '../../src/journal.js';
import type { CheckAnswered, RunCheck } from './agent-port.js';
import { runOnce } from './run-once.js';

/** A time-out that comes so much late is this process's own: then nothing is known of the service. */
const OWN_STALL_MS: Ms = 200;

/** In words why it fails; null: it is well. */
type Result = string | null;

/** `ending`: whoever aborts it ends the look, and the program that it runs. */
export async function runCheck(
  { id, check, withinMs }: RunCheck,
  ending = new AbortController(),
): Promise<CheckAnswered> {
  const begunAt = performance.now();
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<Result>(
    (resolve) => (timer = setTimeout(resolve, withinMs, `no answer within ${withinMs} ms`).unref()),
  );
  const text = await Promise.race([look(check, withinMs, ending.signal), late]).catch(textOf);
  clearTimeout(timer);
  // A look that passed is over, and to abort it costs more than the look did.
  if (text !== null) ending.abort();
  const isOurs = performance.now() - begunAt > withinMs + OWN_STALL_MS;
  const result = text === null ? 'passes' : isOurs ? 'unknown' : 'fails';
  return { kind: 'check-answered', id, result, text: text ?? '' };
}

const textOf = (error: unknown): string =>
  (error as NodeJS.ErrnoException).code ?? (error instanceof Error ? error.message : String(error));

function look(check: CheckTarget, withinMs: Ms, signal: AbortSignal): Promise<Result> {
  switch (check.kind) {
    case 'tcp':
      return connects(check.host, check.port, signal);
    case 'http':
      return answers(check.url, signal);
    case 'command':
      return succeeds(check.command, withinMs, signal);
    case 'process':
      return runs(check.name);
    case 'file':
      return isAsWanted(check.path, check.isThere);
  }
}

function connects(host: string, port: number, signal: AbortSignal): Promise<Result> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port });
    const end = (): void => void socket.destroy();
    signal.addEventListener('abort', end, { once: true });
    socket.once('connect', () => (resolve(null), end())).once('error', reject);
  });
}

/** Who it is does not matter, so no certificate is checked: many are for the name that clients use. */
async function answers(url: string, signal: AbortSignal): Promise<Result> {
  const { get } = url.startsWith('https:') ? await import('node:https') : await import('node:http');
  return new Promise((resolve, reject) => {
    const options = { agent: false, signal, rejectUnauthorized: false, headers: { 'user-agent': 'baton' } };
    const request = get(url, options, (response) => {
      const { statusCode = 0 } = response;
      response.destroy();
      resolve(statusCode >= 200 && statusCode < 400 ? null : `status ${statusCode}`);
    });
    request.once('error', reject);
  });
}

async function succeeds(command: string[], withinMs: Ms, signal: AbortSignal): Promise<Result> {
  const { outcome, output } = await runOnce(command, '', withinMs, [], signal);
  if (outcome.how === 'exited' && outcome.code === 0) return null;
  return `${endOf(outcome, withinMs)}${lastLine(output)}`;
}

function endOf(outcome: AgentOutcome, withinMs: Ms): string {
  switch (outcome.how) {
    case 'exited':
      return `exit code ${outcome.code}`;
    case 'killed':
      return `killed by ${outcome.signal}`;
    case 'refused':
      return outcome.text;
    case 'timed-out':
    case 'ended':
      return `no end within ${withinMs} ms`;
  }
}

/** Name → the process that had it last: mostly it still does, and no other has to be looked at. */
const lastSeen = new Map<string, string>();

async function runs(name: string): Promise<Result> {
  const known = lastSeen.get(name);
  if (known !== undefined && (await isCalled(known, name))) return null;
  for (const pid of await readdir('/proc')) {
    if (!/^\d+$/.test(pid) || !(await isCalled(pid, name))) continue;
    lastSeen.set(name, pid);
    return null;
  }
  return 'no such process';
}

/** As the process calls itself, or by the name of the program's file as it was started. */
async function isCalled(pid: string, name: string): Promise<boolean> {
  try {
    if (readFileSync(`/proc/${pid}/comm`, 'utf8').trimEnd() === name) return true;
    // This file is read from the process's memory, and so hangs when that does.
    return basename((await readFile(`/proc/${pid}/cmdline`, 'utf8')).split('\0')[0]!) === name;
  } catch {
    return false;
  }
}

async function isAsWanted(path: string, isThere: boolean): Promise<Result> {
  const found = await stat(path).then(
    () => true,
    () => false,
  );
  return found === isThere ? null : found ? 'it is there' : 'it is not there';
}
