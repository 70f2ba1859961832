/**
 * Returns the script behind a scenario's `/lab/program`, which can act as any package program and obeys injected
 * faults. Its start leaves a process in its own session, as a daemon does. With the argument `serve` it stays in the
 * foreground. Once it has started, it leaves a file for `LabProgramObserver`.
 */

import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readProcessStat } from '../process-stat.js';
import type { ProgramFault } from '../scenario/fault.js';
import { labCommandDirectory } from './names.js';
import { namespacePids, signalAll } from './power.js';
import type { UndoFault } from './wire-faults.js';

/** Ends the name `NODE.PACKAGE.PID` of the file that a started program leaves. The file contains the program's name. */
export const STARTED_SUFFIX = '.started';

const script = (folder: string): string => `#!/bin/sh
here="${folder}/$BATON_NODE.$BATON_PACKAGE"
pid="$here.$BATON_PROGRAM.pid"
run="$BATON_NODE.$BATON_PACKAGE.$$"
started() { echo "$BATON_PROGRAM" > "${folder}/$run.new" && mv "${folder}/$run.new" "${folder}/$run${STARTED_SUFFIX}"; }
troubles() { for trouble in "$here.$1".program-*; do [ -e "$trouble" ] && . "$trouble"; done; }
if [ "$1" = serve ]; then
  trap 'troubles halt; exit' TERM
  LAB_RUN=$run LAB_PROGRAM=$BATON_PACKAGE sleep 86400 &
  troubles start
  started
  wait $!
  exit
fi
if [ "$BATON_ACTION" = start ]; then
  trap '[ $? = 0 ] && started' EXIT
  LAB_RUN=$run LAB_PROGRAM=$BATON_PACKAGE setsid sleep 86400 &
  echo $! > "$pid"
fi
troubles "$BATON_ACTION"
[ "$BATON_ACTION" = start ] && exit 0
grep -qs LAB_PROGRAM "/proc/$(cat "$pid")/environ" || { [ "$BATON_ACTION" = monitor ] && exit 7; exit 1; }
[ "$BATON_ACTION" = monitor ] || kill "$(cat "$pid")"
`;

export async function installLabProgram(prefix: string): Promise<void> {
  const folder = labCommandDirectory(prefix);
  await mkdir(folder, { mode: 0o755, recursive: true });
  await writeFile(join(folder, 'program'), script(folder), { mode: 0o755 });
}

/** Returns the namespace's processes whose /proc file contains this exact entry, with the oldest first. */
export async function processesWith(namespace: string, file: 'environ' | 'comm', value: string): Promise<number[]> {
  const read = (pid: number, name: string): Promise<string> =>
    readFile(`/proc/${pid}/${name}`, 'latin1').catch(() => '');
  const found: { pid: number; startedAt: number }[] = [];
  for (const pid of await namespacePids(namespace)) {
    if ((await read(pid, file)).split(/[\0\n]/).includes(value)) {
      found.push({ pid, startedAt: readProcessStat(pid)?.startTicks ?? Infinity });
    }
  }
  return found.sort((a, b) => a.startedAt - b.startedAt || a.pid - b.pid).map(({ pid }) => pid);
}

export function runningProgramPids(namespace: string, name: string): Promise<number[]> {
  return processesWith(namespace, 'environ', `LAB_PROGRAM=${name}`);
}

export async function injectProgramFault(
  prefix: string,
  namespace: string,
  fault: Exclude<
    ProgramFault,
    { fault: 'keeper-forget' | `program-${'monitor-hang' | 'restart' | 'stray' | 'mount-held'}` }
  >,
): Promise<UndoFault | null> {
  if (fault.fault === 'keeper-kill') {
    signalAll(await processesWith(namespace, 'comm', 'baton-keeper'), 'SIGKILL');
  } else if (fault.fault === 'program-die') {
    signalAll((await runningProgramPids(namespace, fault.package)).slice(fault.nth - 1, fault.nth), 'SIGKILL');
  } else {
    const path = join(labCommandDirectory(prefix), [fault.node, fault.package, fault.command, fault.fault].join('.'));
    await writeFile(path, `${faultScript(fault)}\n`);
    return () => rm(path, { force: true });
  }
  return null;
}

function faultScript(fault: Extract<ProgramFault, { command: string }>): string {
  if (fault.fault === 'program-hang') return `trap '' TERM; sleep 86400`;
  if (fault.fault === 'program-slow') return `sleep ${fault.byMs / 1000}`;
  return fault.code === 'killed' ? 'kill -KILL $$' : `exit ${fault.code}`;
}
