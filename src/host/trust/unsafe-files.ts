/** Reports a configuration file or script that other users can change, and decides which commands are refused for it. */

import type { Cluster } from '../../base/cluster.js';
import { describeSettings, privilegedSettings, type PrivilegedSetting } from '../../config/privileged-settings.js';
import type { HostFinding } from '../finding.js';
import { findCommandScripts } from './command-scripts.js';
import { findPermissionProblem, lookUpTrustedOwner, type TrustedOwner } from './path-permissions.js';

export type UnsafeFileFinding = HostFinding<'error'>;

export const describeUnsafeFile = ({ text, fix }: UnsafeFileFinding): string => `${text}; ${fix}`;

export async function checkConfigFilePermissions(path: string): Promise<UnsafeFileFinding[]> {
  const problem = await findPermissionProblem(path);
  if (problem === null || problem.isMissing) return [];
  const text = `users other than root can change the configuration file ${path}, because ${problem.text}`;
  return [{ severity: 'error', text, fix: problem.fix }];
}

/** Checks one script at a time, so that a hung mount blocks only one thread. */
export async function checkScriptPermissions(settings: readonly PrivilegedSetting[]): Promise<UnsafeFileFinding[]> {
  const found: UnsafeFileFinding[] = [];
  const checked = new Set<string>();
  const owners = new Map<string, TrustedOwner>();
  for (const { label, commands = [], user: configuredUser } of settings) {
    for (const { path, user } of commands.flatMap((command) => findCommandScripts(command, configuredUser))) {
      if (checked.has(`${user}:${path}`)) continue;
      checked.add(`${user}:${path}`);
      let problem = await findPermissionProblem(path);
      if (problem !== null && user !== undefined) {
        if (!owners.has(user)) owners.set(user, await lookUpTrustedOwner(user));
        problem = await findPermissionProblem(path, owners.get(user));
      }
      if (problem === null) continue;
      const text = `${label} runs the script ${path}, which other users can change, because ${problem.text}`;
      found.push({ severity: 'error', text, fix: problem.fix });
    }
  }
  return found;
}

/**
 * Checks the configuration file and the scripts that it names. `testable` is the configuration for further host checks.
 * Those run agents and provider commands as root, so it has none of them if other users could have written them.
 */
export async function checkFilePermissions(
  path: string,
  cluster: Cluster,
  node: string,
): Promise<{ findings: UnsafeFileFinding[]; testable: Cluster }> {
  const ofFile = await checkConfigFilePermissions(path);
  const findings = [...ofFile, ...(await checkScriptPermissions(privilegedSettings(cluster, node)))];
  if (ofFile.length === 0) return { findings, testable: cluster };
  const packages = cluster.packages.map((pkg) => ({
    ...pkg,
    resources: pkg.resources.filter(({ kind }) => kind !== 'ocf'),
    providerAddresses: [],
  }));
  return { findings, testable: { ...cluster, packages, fenceAgents: [] } };
}

/** Returns why the settings that the file at `path` adds must not take effect, or null if they may. */
export async function whyNewSettingsAreRefused(
  path: string,
  added: readonly PrivilegedSetting[],
): Promise<string | null> {
  if (added.length === 0) return null;
  const finding = (await checkConfigFilePermissions(path))[0] ?? (await checkScriptPermissions(added))[0];
  return finding ? `baton refuses to add or change ${describeSettings(added)}: ${describeUnsafeFile(finding)}` : null;
}
