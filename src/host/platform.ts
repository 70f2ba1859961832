/** Compares the versions of the kernel, nftables, systemd and glibc on this host with the oldest that baton supports. */

import { release } from 'node:os';
import { isSystemdRunning } from '../../drivers/agent/launcher.js';
import { runTool } from '../../drivers/host-tool.js';
import type { HostFinding } from './finding.js';

/** The packages enforce the same versions, and docs/deploying/platforms.md lists them. */
export const MINIMUM_VERSIONS = {
  /** The gate is tested on no older kernel. */
  Linux: '5.10',
  /** batond does not run nft, but the host's firewall service lists and restores the gate with it. */
  nftables: '0.9.8',
  /** The units use LoadCredential= (247), RestartKillSignal= (244) and OOMPolicy= (243). */
  systemd: '247',
  glibc: '2.31',
} as const;

type Component = keyof typeof MINIMUM_VERSIONS;

export type PlatformFinding = HostFinding<'error'>;

/** Compares two versions that consist of numbers and dots. */
export function isOlderVersion(version: string, than: string): boolean {
  const parts = version.split('.').map(Number);
  const differences = than.split('.').map((part, i) => (parts[i] ?? 0) - Number(part));
  return (differences.find((difference) => difference !== 0) ?? 0) < 0;
}

/** `reported` holds what each component prints as its version. A component that prints none is not in use. */
export function findOutdatedComponents(reported: Record<Component, string>): PlatformFinding[] {
  return Object.entries(MINIMUM_VERSIONS).flatMap(([name, minimum]): PlatformFinding[] => {
    const version = /\d+(?:\.\d+)*/.exec(reported[name as Component])?.[0];
    if (version === undefined || !isOlderVersion(version, minimum)) return [];
    const text = `this host has ${name} ${version}, but baton needs ${name} ${minimum} or later`;
    return [{ severity: 'error', text, fix: `upgrade ${name}, or use a newer release of the distribution` }];
  });
}

export async function checkPlatform(): Promise<PlatformFinding[]> {
  const outputOf = async (tool: string, option: string): Promise<string> => (await runTool(tool, [option])).stdout;
  const [nftables, systemd, glibc] = await Promise.all([
    outputOf('nft', '--version'),
    isSystemdRunning() ? outputOf('systemctl', '--version') : '',
    outputOf('getconf', 'GNU_LIBC_VERSION'),
  ]);
  return findOutdatedComponents({ Linux: release(), nftables, systemd, glibc });
}
