/** Warns if auditd would log every renewal of the lease that is a transaction. It only reads the host's audit policy. */

import { lstatSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { runTool } from '../../drivers/host-tool.js';
import { shellWord } from '../config/shell-quote.js';
import type { HostFinding } from './finding.js';

export interface AuditLogFinding extends HostFinding<'warning'> {
  what: 'audit-log';
}

/** The kernel compares a rule's executable by its inode, and does not follow a symbolic link. */
function isOwnExecutable(path: string): boolean {
  const [own, other] = [statSync(process.execPath), lstatSync(path, { throwIfNoEntry: false })];
  return own.ino === other?.ino && own.dev === other.dev;
}

/** `rule` is a line of `auditctl -l`. */
export function excludesRenewals(rule: string): boolean {
  const executable = / exe=(\S+)/.exec(rule)?.[1];
  return /exclude .*msgtype=NETFILTER_CFG/.test(rule) && (executable === undefined || isOwnExecutable(executable));
}

export async function checkAuditLog(): Promise<AuditLogFinding[]> {
  const { stdout: status } = await runTool('auditctl', ['-s']);
  if (!/^enabled [12]/m.test(status) || !/^pid [1-9]/m.test(status)) return [];
  if ((await runTool('auditctl', ['-l'])).stdout.split('\n').some(excludesRenewals)) return [];
  // A package runs from hard links whose directory has a new name after each upgrade.
  const packaged = join(process.execPath, '../../../unpacked/bin/node');
  const rule = `-a always,exclude -F msgtype=NETFILTER_CFG -F exe=${isOwnExecutable(packaged) ? packaged : process.execPath}`;
  const text = "auditd logs each renewal of batond's lease in nftables, which can overwrite the audit log within hours";
  const fix = `if your audit policy allows it, add the rule of docs/samples/audit.rules: echo ${shellWord(rule)} > /etc/audit/rules.d/baton.rules && augenrules --load`;
  return [{ what: 'audit-log', severity: 'warning', text, fix }];
}
