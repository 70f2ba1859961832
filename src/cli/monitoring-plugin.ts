/** Implements `baton status --nagios`, which follows the Monitoring Plugins Development Guidelines. */

import { Control, isOnlyTieBreaker, NoDaemon, Refused } from '../client/control.js';
import { escapeControlCharactersDeep } from '../config/reading/characters.js';
import type { NodeStatus } from '../core/status.js';
import { onlineNodeNames } from '../render/alarm/heard.js';
import { serviceStates } from '../render/alarm/service-state.js';
import { adviceLines, diagnose } from '../render/diagnosis/diagnose.js';
import { verdictWithoutProblems } from './output/verdict-text.js';

const EXIT_CODES = { OK: 0, WARNING: 1, CRITICAL: 2, UNKNOWN: 3 } as const;

/** These errors show a fault of the check's own setup, and say nothing about batond. */
const SETUP_ERRORS: readonly string[] = ['permission-denied', 'untrusted-socket', 'too-old', 'busy'];

export interface PluginResult {
  state: keyof typeof EXIT_CODES;
  /** The verdict, followed by the details. */
  messages: string[];
  performanceData: string[];
}

export async function checkAsPlugin(runDir: string): Promise<PluginResult> {
  let control: Control | undefined;
  try {
    control = await Control.connect(runDir, escapeControlCharactersDeep);
    return judgeStatus((await control.status()).status);
  } catch (error) {
    const isDaemonFault =
      (error instanceof NoDaemon || error instanceof Refused) &&
      !SETUP_ERRORS.includes(error.code) &&
      !isOnlyTieBreaker();
    return failedCheck(isDaemonFault ? 'CRITICAL' : 'UNKNOWN', (error as Error).message);
  } finally {
    control?.close();
  }
}

export function failedCheck(state: PluginResult['state'], message: string): PluginResult {
  return { state, messages: message.split('\n'), performanceData: [] };
}

export function judgeStatus(status: NodeStatus): PluginResult {
  const problems = diagnose(status);
  const packagesUp = serviceStates(status).filter(({ state }) => state === 'up');
  const nicsUp = status.nics.filter(({ health }) => health !== 'down');
  const performanceData = [
    `problems=${problems.length};;;0`,
    `nodes_online=${onlineNodeNames(status).length};;;0;${status.peers.length + 1}`,
    `interfaces_up=${nicsUp.length};;;0;${status.nics.length}`,
    ...(status.packages.length === 0 ? [] : [`packages_up=${packagesUp.length};;;0;${status.packages.length}`]),
  ];
  const [worst] = problems;
  if (worst === undefined) return { state: 'OK', messages: [verdictWithoutProblems(status).text], performanceData };
  const messages = problems.flatMap((problem) => [problem.text, ...adviceLines(problem).map((line) => `  ${line}`)]);
  return { state: worst.severity === 'critical' ? 'CRITICAL' : 'WARNING', messages, performanceData };
}

/** Returns the lines for standard output. A `|` begins the performance data on any line, so a message gets a broken bar instead. */
export function formatPluginResult(
  { state, messages, performanceData }: PluginResult,
  rewrite: (message: string) => string,
): { lines: string[]; exitCode: number } {
  const [verdict = '', ...details] = messages.map((message) => rewrite(message).replaceAll('|', '¦'));
  const data = performanceData.length === 0 ? '' : ` | ${performanceData.join(' ')}`;
  return { lines: [`BATON ${state} - ${verdict}${data}`, ...details], exitCode: EXIT_CODES[state] };
}
