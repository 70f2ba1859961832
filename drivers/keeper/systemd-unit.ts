/**
 * Translates the commands of a `systemd:` resource into calls of systemd-unit.sh. The configuration and the run records keep the
 * plain systemctl commands, because those are part of the configuration digest that all releases must agree on.
 */

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Ms } from '../../src/base/time.js';
import { packageRoot } from '../../src/config/version.js';
import type { RunProgramAction } from '../../src/core/action.js';
import type { ProgramRun } from '../../src/core/input.js';
import { programTimeoutMs } from '../../src/core/placement/programs.js';
import type { ProgramRecord } from './records.js';

/**
 * The longest time that a status check or kill of a unit waits for systemd, before it relies on the unit's control
 * groups alone.
 */
const SYSTEMD_WAIT_MAX_MS: Ms = 5000;
const SYSTEMD_WAIT_MIN_MS: Ms = 100;

/**
 * Wraps the systemctl command of a `systemd:` resource in systemd-unit.sh, and returns any other command unchanged.
 * `trackedRun` is the run that started the unit. It is absent if the unit was found running on a standby node, which is
 * checked only for exclusive packages.
 */
export function wrapSystemctlCommandInScript(
  { run, withinMs, awaitsStuck }: RunProgramAction,
  command: readonly string[],
  trackedRun: ProgramRun | undefined,
  isService: boolean,
): readonly string[] {
  if (run.kind !== 'systemd' || run.does === 'force' || command.at(-2) !== '--') return command;
  const isExclusive = trackedRun === undefined || trackedRun.exclusive !== undefined || awaitsStuck === true;
  const waitMs = Math.max(SYSTEMD_WAIT_MIN_MS, Math.min(SYSTEMD_WAIT_MAX_MS, (withinMs ?? Infinity) / 4));
  return [
    '/bin/sh',
    fileURLToPath(new URL('drivers/keeper/systemd-unit.sh', packageRoot())),
    run.does,
    command.at(-1)!,
    isExclusive ? 'exclusive' : '',
    ...[programTimeoutMs(run, 'start'), programTimeoutMs(run, 'halt'), waitMs].map((ms) => String(Math.ceil(ms))),
    isService ? ownUnit() : '',
  ];
}

/** Stores the fact in the record if the line is one of those that systemd-unit.sh prints for batond, and returns whether it is. */
export function takeUnitFact(record: Pick<ProgramRecord, 'run' | 'mainPids'>, line: string): boolean {
  const { run } = record;
  if (run.kind !== 'systemd') return false;
  const [keyword, first, second] = line.split(' ');
  // An umbrella unit has these lines for each member.
  if (keyword === 'main-process') {
    (record.mainPids ??= []).push(Number(first));
  } else if (keyword === 'inactive-period') {
    const [since, until] = [Number(first) / 1000, Number(second) / 1000];
    if (since > (run.inactive?.since ?? 0)) run.inactive = { since, ...(until > since && { until }) };
  } else if (keyword === 'unit-state' && (first === 'changing' || first === 'stopped')) {
    run.unitState = first;
  } else {
    return false;
  }
  return true;
}

let cachedUnit: string | undefined;

/** Returns the name of the service that this process belongs to. */
export function ownUnit(): string {
  return (cachedUnit ??=
    /^\d+:(?:name=systemd)?:.*\/([^/\n]+\.service)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1] ?? '');
}
