/**
 * Tells when keepalived, and not batond, is responsible for a package's notify scripts. A state that passes from one
 * program to the other has not changed, so it runs no hook.
 */

import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Package } from '../../base/cluster.js';
import { STORED_FORMAT } from '../../config/reading/stored-format.js';
import { replaceFile } from '../../config/replace-file.js';
import { parseAddress } from '../../config/values/address.js';
import {
  keepalivedConfigPath,
  listKeepalivedProcesses,
  readKeepalivedConfig,
  runsVrrp,
} from '../../host/keepalived-processes.js';
import { HOOK_RECORDS_FOLDER } from './hook-records.js';

const HAND_BACK_FILE = 'hand-back.json';

/** The import replaces the other characters of an instance's name with hyphens. */
const lettersAndDigits = (name: string): string => name.replace(/[^A-Za-z0-9]/g, '');

/** Returns whether the keepalived configuration has one of the package's virtual IPs, or an instance or group of its name. */
export function matcherOfKeepalivedConfig(text: string): (candidate: Package) => boolean {
  const addresses = new Set(text.match(/[\da-f]*[.:][\da-f.:]+/gi)?.map((word) => parseAddress(word)?.address));
  const blocks = [...text.matchAll(/vrrp_(?:instance|sync_group)\s+([^\s{]+)/g)];
  const names = new Set(blocks.map(([, name]) => lettersAndDigits(name!)));
  return ({ name, resources }) =>
    names.has(lettersAndDigits(name)) ||
    resources.some((resource) => resource.kind === 'address' && addresses.has(resource.address.address));
}

/** Returns the names of the packages that a keepalived on this host is running too. */
export function packagesUnderKeepalived(packages: readonly Package[]): string[] {
  if (packages.length === 0) return [];
  const paths = new Set(listKeepalivedProcesses().filter(runsVrrp).map(keepalivedConfigPath));
  const matchers = [...paths].map((path) => matcherOfKeepalivedConfig(readKeepalivedConfig(path) ?? ''));
  return packages.filter((candidate) => matchers.some((matches) => matches(candidate))).map(({ name }) => name);
}

/** Runs `stop`, which ends batond so that keepalived can continue, and forgets the states that keepalived may now change. */
export async function whileHandingBack(runDir: string, stop: () => Promise<unknown>): Promise<void> {
  const path = join(runDir, HAND_BACK_FILE);
  if (existsSync(runDir)) await replaceFile(path, JSON.stringify({ format: STORED_FORMAT }), { mode: 0o600 });
  try {
    await stop();
    rmSync(join(runDir, HOOK_RECORDS_FOLDER), { recursive: true, force: true });
  } finally {
    endHandBack(runDir);
  }
}

export function isHandingBack(runDir: string): boolean {
  return existsSync(join(runDir, HAND_BACK_FILE));
}

export function endHandBack(runDir: string): void {
  rmSync(join(runDir, HAND_BACK_FILE), { force: true });
}
