/** Starts batond on this host for `baton init` and `baton join`: as a systemd service, or else in the background. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import { runTool } from '../../../drivers/host-tool.js';
import { batonExecutablePath } from '../../config/version.js';
import { DEFAULT_PATHS } from '../../host/default-paths.js';
import { readFileOrNull } from '../../host/host-files.js';
import { CommandFailure } from '../command.js';
import { readStatus } from '../cutover/context.js';
import { hasSystemd, run, succeeds, waitUntilClear } from '../cutover/system.js';
import type { UndoList } from './undo.js';

const UNIT = 'batond.service';
const GATE_UNIT = 'baton-gate.service';
const GATE_FAMILIES = ['inet', 'arp', 'netdev'];
const START_WITHIN_MS = 60_000;
const STOP_WITHIN_MS = 15_000;
const LOG_LINES = 5;

export interface LocalNode {
  name: string;
  config: string;
  runDir: string;
  stateDir: string;
}

export interface LocalNodeFlags {
  node: string;
  config: string;
  'run-dir': string;
  'state-dir': string;
}

export function localNodeOf(flags: LocalNodeFlags): LocalNode {
  return {
    name: flags.node,
    config: resolve(flags.config),
    runDir: resolve(flags['run-dir']),
    stateDir: resolve(flags['state-dir']),
  };
}

export const pathArguments = ({ config, runDir, stateDir }: LocalNode): string[] =>
  Object.entries({ '--config': config, '--run-dir': runDir, '--state-dir': stateDir }).flat();

/** Returns the flags without which `baton daemon` would not run as this node. */
export function daemonFlags({ name, config, runDir, stateDir }: LocalNode): string[] {
  const paths = { config, 'run-dir': runDir, 'state-dir': stateDir };
  const flags = (Object.keys(paths) as (keyof typeof paths)[]).flatMap((flag) =>
    paths[flag] === DEFAULT_PATHS[flag].preset ? [] : [`--${flag}`, paths[flag]],
  );
  return name === hostname().split('.')[0] ? flags : ['--node', name, ...flags];
}

/** Returns whether the unit is installed, and would run this node with these paths. */
async function isUnitUsable(self: LocalNode): Promise<boolean> {
  if (!hasSystemd()) return false;
  const words = (await runTool('systemctl', ['show', '--value', '--property=ExecStart', UNIT])).stdout.split(/[\s=]/);
  return ['daemon', ...daemonFlags(self)].every((word) => words.includes(word));
}

export async function startsAtBoot(self: LocalNode): Promise<boolean> {
  return (await isUnitUsable(self)) && succeeds('systemctl', 'is-enabled', UNIT);
}

/** Returns when batond answers. Throws `CommandFailure` with the end of its log if it does not start. */
export async function startDaemon(self: LocalNode, undo: UndoList, log: (line: string) => void): Promise<void> {
  undo.makeDaemonFolder(self.stateDir, 0o700);
  undo.makeDaemonFolder(self.runDir, 0o755);
  // A stopped batond leaves its gate closed.
  for (const family of GATE_FAMILIES) {
    const exists = (): Promise<boolean> => succeeds('nft', 'list', 'table', family, 'baton');
    if (await exists()) continue;
    undo.add(`the nftables table ${family} baton still exists`, async () => {
      if (await exists()) await run('nft', 'delete', 'table', family, 'baton');
    });
  }
  if (await isUnitUsable(self)) {
    await startUnit(undo);
    log(`Enabled and started ${UNIT}.`);
  } else {
    const logFile = join(self.stateDir, 'batond.log');
    const pid = await startInBackground(self, logFile, undo);
    log(`Started batond in the background, as process ${pid}. Its log is ${logFile}.`);
  }
}

async function startUnit(undo: UndoList): Promise<void> {
  const wasEnabled = await succeeds('systemctl', 'is-enabled', UNIT);
  undo.add(`${UNIT} may still be enabled or running`, async () => {
    await run('systemctl', 'stop', UNIT);
    if (!wasEnabled) await run('systemctl', 'disable', UNIT);
    await succeeds('systemctl', 'reset-failed', UNIT, GATE_UNIT);
  });
  try {
    await run('systemctl', 'enable', UNIT);
    await run('systemctl', 'restart', UNIT);
  } catch (error) {
    const journal = await runTool('journalctl', ['--unit', UNIT, '--output=cat', `--lines=${2 * LOG_LINES}`]);
    throw new CommandFailure(`batond did not start: ${(error as Error).message}\n${journal.stdout}`.trim());
  }
}

async function startInBackground(self: LocalNode, logFile: string, undo: UndoList): Promise<number> {
  const output = openSync(logFile, 'a', 0o600);
  const args = [batonExecutablePath(), 'daemon', '--node', self.name, ...pathArguments(self)];
  const daemon = spawn(process.execPath, args, { cwd: '/', detached: true, stdio: ['ignore', output, output] });
  closeSync(output);
  await once(daemon, 'spawn');
  daemon.unref();
  const hasExited = (): boolean => daemon.exitCode !== null || daemon.signalCode !== null;
  undo.add(`batond is still running as process ${daemon.pid}`, async () => {
    daemon.kill('SIGTERM');
    await waitUntilClear(() => (hasExited() ? null : 'it does not stop'), { withinMs: STOP_WITHIN_MS });
  });
  const obstacle = async (): Promise<string | null> => {
    if (!hasExited()) return (await readStatus(self)) === null ? 'batond does not answer' : null;
    const lines = (readFileOrNull(logFile) ?? '').trim().split('\n').slice(-LOG_LINES);
    throw new CommandFailure(['batond did not start:', ...lines.map((it) => it.replace(/^baton: /, ''))].join('\n'));
  };
  await waitUntilClear(obstacle, { withinMs: START_WITHIN_MS, signal: undo.signal });
  return daemon.pid!;
}
