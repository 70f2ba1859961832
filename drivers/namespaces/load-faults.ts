/**
 * Faults that put load on the host or on part of its kernel. Their processes are killed when their namespace is
 * removed.
 */

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { BackgroundProcess, runUnchecked, loadNftRules } from './shell.js';
import type { UndoFault, LabNetwork } from './wire-faults.js';

/** This limit is longer than any scenario run, and ensures that a killed lab does not leave its load running forever. */
const AT_MOST_S = 300;
const ELEMENTS = 100_000;
const TABLE = 'busy';

function inBackground(labNetwork: LabNetwork, name: string, script: string): BackgroundProcess {
  const args = ['netns', 'exec', labNetwork.namespaceOf(name), 'timeout', String(AT_MOST_S), 'sh', '-c', script];
  const program = new BackgroundProcess('ip', args);
  const stop = (): void => void program.stop();
  labNetwork.signal.addEventListener('abort', stop);
  void program.ended.then(() => labNetwork.signal.removeEventListener('abort', stop));
  return program;
}

export function keepCpuBusy(labNetwork: LabNetwork, processes: number): UndoFault {
  const [somewhere] = labNetwork.wiring.switches;
  const programs = Array.from({ length: processes }, () => inBackground(labNetwork, somewhere!, 'while :; do :; done'));
  return async () => {
    await Promise.all(programs.map((program) => program.stop()));
  };
}

function firewall(): string {
  const elements = Array.from({ length: ELEMENTS }, (_, i) => `100.${64 + (i >> 16)}.${(i >> 8) & 255}.${i & 255}`);
  return [
    `table inet ${TABLE} {}`,
    `delete table inet ${TABLE}`,
    `table inet ${TABLE} {`,
    `set many { type ipv4_addr; elements = { ${elements.join(', ')} } }`,
    `chain in { type filter hook input priority 10; ip saddr @many drop; }`,
    `}`,
    '',
  ].join('\n');
}

/** Reloads a large nftables ruleset on the node in a loop. The ruleset file is written to `folder`. */
export async function keepFirewallBusy(labNetwork: LabNetwork, node: string, folder: string): Promise<UndoFault> {
  const file = join(folder, 'busy.nft');
  await writeFile(file, firewall());
  const program = inBackground(labNetwork, node, `while nft -f ${file}; do :; done`);
  return async () => {
    await program.stop();
    await runUnchecked('ip', ['netns', 'exec', labNetwork.namespaceOf(node), 'nft', 'delete', 'table', 'inet', TABLE]);
  };
}

/** Drops incoming UDP on the port, like a firewall that was set up without allowing heartbeats. */
export async function blockUdpPort(labNetwork: LabNetwork, node: string, port: number): Promise<UndoFault> {
  const table = 'inet closed';
  const chain = ['chain input {', 'type filter hook input priority 0', `udp dport ${port} drop`, '}'];
  await loadNftRules(labNetwork.namespaceOf(node), [`table ${table} {`, ...chain, '}', ''].join('\n'));
  return () => loadNftRules(labNetwork.namespaceOf(node), `delete table ${table}\n`);
}

/** Flushes the whole nftables ruleset, like the reload of a firewall that ignores other programs' tables. */
export async function flushFirewall(labNetwork: LabNetwork, node: string): Promise<void> {
  await loadNftRules(labNetwork.namespaceOf(node), 'flush ruleset\n');
}
