/** Describes checks, their failures and the ends of commands. */

import type { CheckTarget, Package } from '../../base/cluster.js';
import { memoizeByObject } from '../../base/computed-once.js';
import { redactUrlQuery } from '../../base/configured/secret.js';
import type { CheckEndpoint } from '../../base/model/check-endpoint.js';
import type { AgentOutcome, CheckFailure, ProgramRun } from '../../core/input.js';
import { OCF_EXIT_CODE_TEXTS, preferOcfExitReason } from '../../core/placement/ocf.js';
import { lastOutputLineAsErrorSuffix } from '../../core/reporting/journal.js';

/** Names a check. If another check of the package has the same name, the position in the package's list follows. */
export function describeCheck(check: CheckTarget, pkg?: Pick<Package, 'checks'>): string {
  const name = nameOfCheck(check);
  const checks = pkg?.checks ?? [];
  const isAmbiguous = checks.some(({ target }) => target !== check && nameOfCheck(target) === name);
  return isAmbiguous ? `${name} #${checks.findIndex(({ target }) => target === check) + 1}` : name;
}

/** The arguments of a command and the query of a URL are omitted, because they may contain a password. */
const nameOfCheck = memoizeByObject((check: CheckTarget): string => {
  switch (check.kind) {
    case 'tcp':
      return `tcp ${check.host === '127.0.0.1' ? check.port : describeEndpoint(check)}`;
    case 'dns':
      return `dns ${check.name}${check.host === '127.0.0.1' && check.port === 53 ? '' : ` at ${describeEndpoint(check)}`}`;
    case 'http':
      return `${redactUrlQuery(check.url)}${check.host === undefined ? '' : ` for ${check.host}`}`;
    case 'interface':
      return `interface ${check.name}`;
    case 'command':
      return `command ${describeCommand(check.command)}`;
    case 'process':
      return `process ${check.name}`;
    case 'file':
      return `${check.isThere ? 'file' : 'noFile'} ${check.path}`;
  }
});

/** Matches the first program in a line of shell, after any assignments whose end is certain. */
const FIRST_PROGRAM = /^(?:[\s!({]|\w+=(?:[\w./:@-]|'[^']*')*\s)*([\w./-]+)(?=[\s;|&]|$)/;

/** A shell says little about a check, so the first program of its code is named too. */
function describeCommand([program, option = '', code = '']: readonly string[]): string {
  const isShell = /\/(?:ba|da)?sh$/.test(program!) && /^-[a-z]*c$/.test(option);
  const first = isShell ? FIRST_PROGRAM.exec(code)?.[1] : undefined;
  return first === undefined ? program! : `${program!} ${option} '${first}${first === code ? '' : ' ...'}'`;
}

function describeEndpoint({ host, port }: CheckEndpoint): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** The names of the response codes of RFC 1035, section 4.1.1. */
const DNS_RESPONSE_CODES = ['NOERROR', 'FORMERR', 'SERVFAIL', 'NXDOMAIN', 'NOTIMP', 'REFUSED'];

const FAILURES: { [Code in CheckFailure['code']]: string | ((failure: CheckFailure & { code: Code }) => string) } = {
  refused: 'ECONNREFUSED',
  'timed-out': ({ withinMs }) => `no answer within ${withinMs} ms`,
  'http-status': ({ status }) => `HTTP status ${status}`,
  'dns-error': ({ responseCode }) => `DNS response code ${DNS_RESPONSE_CODES[responseCode] ?? responseCode}`,
  'not-http': 'the response is not HTTP',
  'header-too-long': 'the response header is too long',
  'no-process': 'no such process',
  'process-not-visible': 'hidepid hides processes from batond',
  'process-stopped': ({ pid }) => `process ${pid} is stopped`,
  'process-zombie': ({ pid }) => `process ${pid} is a zombie`,
  'file-exists': 'the file exists',
  'no-file': 'the file does not exist',
  'file-system-hangs': 'the file system is not responding (an earlier check still hangs)',
  'no-interface': 'the interface does not exist',
  'interface-disabled': 'the interface is administratively down',
  'no-carrier': 'the interface has no carrier',
  'interface-state': ({ detail }) => `the interface is in the state ${detail}`,
  'exit-code': ({ exitCode }) => `exit code ${exitCode}`,
  killed: ({ signal }) => `killed by ${signal}`,
  'command-timed-out': ({ withinMs }) => `timed out after ${withinMs} ms`,
  'no-launcher': ({ detail }) => `the check did not run, because baton-launcher is unavailable: ${detail}`,
  error: ({ detail }) => detail,
};

export function describeCheckFailure(failure: CheckFailure): string {
  const words = FAILURES[failure.code] as string | ((failure: CheckFailure) => string);
  const output = 'lastLine' in failure && failure.lastLine ? `: ${failure.lastLine}` : '';
  return `${typeof words === 'string' ? words : words(failure)}${output}`;
}

/** Describes how a command ended, as a phrase that follows the command's name. */
export function describeAgentOutcome(outcome: AgentOutcome): string {
  switch (outcome.how) {
    case 'exited':
      return `exited with code ${outcome.code}`;
    case 'killed':
      return `was killed (${outcome.signal})`;
    case 'timed-out':
      return 'timed out';
    case 'ended':
      return 'was terminated';
    case 'refused':
      return `could not be run: ${outcome.text}`;
  }
}

/** Describes how a run ended, such as `the start command of nginx exited with code 2: no such file`. */
export function describeRunEnd({ name, kind, does, outcome, endedBy, lastLine: output = '' }: ProgramRun): string {
  if (endedBy === 'loss') return `${name} was terminated because the keeper process died`;
  const command = does === 'look' ? 'monitor' : does === 'halt' ? 'stop' : does;
  const what = kind === 'service' ? name : `the ${command} command of ${name}`;
  const meaning = kind === 'ocf' && outcome?.how === 'exited' ? OCF_EXIT_CODE_TEXTS[outcome.code] : undefined;
  return `${what} ${outcome === null ? 'runs' : describeAgentOutcome(outcome)}${meaning ? ` (${meaning})` : ''}${lastOutputLineAsErrorSuffix(kind === 'ocf' ? preferOcfExitReason(output) : output)}`;
}
