/** Verifies that configured commands can run as their users, and notes when commands will have only batond's own rights. */

import { DIRECT_SPAWN_RESERVATION } from '../../../drivers/agent/child.js';
import { refusalOfMount } from '../../../drivers/agent/expected-refusal.js';
import { getCommandLauncher, isSystemdRunning } from '../../../drivers/agent/launcher.js';
import { runConfiguredCommand } from '../../../drivers/agent/run-once.js';
import { isUnknownUserRefusal } from '../../../drivers/agent/user.js';
import { keeperExecutablePath } from '../../../drivers/keeper/unit.js';
import type { Cluster, ClusterNode } from '../../base/cluster.js';
import { commandOfCheck } from '../../base/configured/check-kinds.js';
import { programsInStartOrder } from '../../base/configured/package-programs.js';
import { hooksOnNode } from '../../base/model/hook.js';
import { commandOfReceiver } from '../../base/model/notification.js';
import type { Ms } from '../../base/time.js';
import { configuredChecks } from '../../config/configured-checks.js';
import type { HostFinding } from '../finding.js';
import { noexecFix } from './noexec-fix.js';

const ANSWERS_WITHIN_MS: Ms = 10_000;

export type CommandFinding = HostFinding;

interface Command {
  /** A description of what the command belongs to, for messages, such as `a health check of package web`. */
  owner: string;
  path: string;
  user: string | undefined;
  isNotification?: true;
}

/** Returns why `user` cannot run the program, null if it can, and undefined if that could not be determined. */
export async function checkUserCanRun(path: string, user: string): Promise<string | null | undefined> {
  const launcher = getCommandLauncher();
  const slot = launcher === null ? DIRECT_SPAWN_RESERVATION : await launcher.reserve();
  if (slot === null) return undefined;
  const command = [keeperExecutablePath(), '--may-run', user, path];
  const { outcome } = await runConfiguredCommand(command, { withinMs: ANSWERS_WITHIN_MS }, () => slot);
  if (outcome.how === 'refused') return outcome.text;
  return outcome.how === 'exited' && outcome.code === 0 ? null : undefined;
}

export async function checkConfiguredCommands(cluster: Cluster, self: ClusterNode): Promise<CommandFinding[]> {
  const commands = configuredCommands(cluster, self);
  const found = new Map<string, CommandFinding>();
  // The commands are tried only when running as root, because only root can switch to their users.
  for (const command of process.getuid?.() === 0 ? commands : []) {
    const finding = await checkCommand(command);
    if (finding !== null) found.set(finding.text, finding);
  }
  if ((commands.length === 0 && cluster.fenceAgents.length === 0) || isSystemdRunning()) return [...found.values()];
  const text = "systemd is not running, so the configured commands inherit batond's own capabilities";
  const fix =
    "start batond with every capability that the commands need (a test from your shell cannot verify this, because it runs with the shell's capabilities)";
  return [...found.values(), { severity: 'note', text, fix }];
}

async function checkCommand({ owner, path, user, isNotification }: Command): Promise<CommandFinding | null> {
  const error = (reason: string, fix: string): CommandFinding => ({
    severity: 'error',
    text: `${owner} cannot be run: ${reason}`,
    fix,
  });
  const checkMount = (): CommandFinding | null => {
    const refusal = refusalOfMount(path);
    return refusal && error(refusal.text, noexecFix(refusal)!);
  };
  // program-readiness.ts checks the commands that packages run as root.
  if (user === undefined) return isNotification ? checkMount() : null;
  const reason = await checkUserCanRun(path, user);
  if (typeof reason !== 'string') return null;
  if (isUnknownUserRefusal(reason)) {
    return error(reason, 'create the user, or correct `user` in the configuration file');
  }
  return (
    checkMount() ??
    error(reason, `${path} must be a file that ${user} can execute and that only root or ${user} can change`)
  );
}

function configuredCommands({ packages, notify }: Cluster, self: ClusterNode): Command[] {
  const commands: Command[] = [];
  for (const pkg of packages.filter(({ nodes }) => nodes.includes(self.name))) {
    for (const { target, nodes = pkg.nodes } of configuredChecks(pkg)) {
      const run = commandOfCheck(target);
      if (run !== null && nodes.includes(self.name)) {
        commands.push({ owner: `a health check of package ${pkg.name}`, path: run.command[0]!, user: run.user });
      }
    }
    if (pkg.onDrain) {
      commands.push({ owner: `the onDrain command of package ${pkg.name}`, path: pkg.onDrain[0]!, user: undefined });
    }
    for (const {
      commands: { claim },
    } of pkg.providerAddresses ?? []) {
      commands.push({ owner: `a provider command of package ${pkg.name}`, path: claim[0]!, user: undefined });
    }
    for (const { command, user } of hooksOnNode(pkg, self.name)) {
      commands.push({ owner: `a hook of package ${pkg.name}`, path: command[0]!, user });
    }
    const programs = programsInStartOrder(pkg);
    // A program on the package's own storage exists only while that is mounted.
    const isOnOwnStorage = (path: string): boolean =>
      programs.some(({ mountPoint }) => mountPoint !== undefined && path.startsWith(mountPoint.replace(/\/*$/, '/')));
    for (const { commands: lines, user } of programs) {
      for (const path of new Set(Object.values(lines).map(([program]) => program!))) {
        if (!isOnOwnStorage(path)) commands.push({ owner: `a command of package ${pkg.name}`, path, user });
      }
    }
  }
  for (const to of notify) {
    const run = commandOfReceiver(to);
    if (run !== null) {
      commands.push({ owner: 'a notification command', path: run.command[0]!, user: run.user, isNotification: true });
    }
  }
  return commands;
}
