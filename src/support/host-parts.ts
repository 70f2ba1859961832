/** What the archive tells of the host. No list of processes and no environment: passwords stand in both. */
import { cpus, loadavg, machine, release, totalmem, uptime } from 'node:os';
import { readIfAny } from '../daemon/host-files.js';
import { packageVersion } from '../version.js';
import { printedBy, type Part } from './part.js';

const COMMANDS: Readonly<Record<string, readonly string[]>> = {
  links: ['ip -details -statistics link show'],
  addresses: ['ip address show'],
  routes: ['ip -4 route show table all', 'ip -6 route show table all', 'ip -4 rule show', 'ip -6 rule show'],
  neighbours: ['ip neighbour show'],
  nftables: ['nft list ruleset'],
  'systemd-log': ['journalctl --unit batond --unit baton-gate --lines 20000 --output short-iso-precise --no-pager'],
};

export function hostParts(signal: AbortSignal): Part[] {
  const transcript = async (lines: readonly string[]): Promise<string> => {
    const printed = lines.map(async (line) => `$ ${line}\n${await printedBy(line.split(' '), signal)}`);
    return (await Promise.all(printed)).join('\n');
  };
  return [
    { name: 'versions.txt', read: () => versions(signal) },
    ...Object.entries(COMMANDS).map(([name, lines]) => ({ name: `host/${name}.txt`, read: () => transcript(lines) })),
  ];
}

async function versions(signal: AbortSignal): Promise<string> {
  const tool = (...words: string[]): Promise<string> => printedBy(words, signal).catch((error: Error) => error.message);
  const facts = {
    baton: packageVersion(),
    node: process.version,
    kernel: `${release()} ${machine()}`,
    system: /^PRETTY_NAME="?([^"\n]*)/m.exec(readIfAny('/etc/os-release') ?? '')?.[1] ?? 'unknown',
    ip: await tool('ip', '-Version'),
    nft: await tool('nft', '--version'),
    processors: `${cpus().length}, ${cpus()[0]?.model ?? 'unknown'}`,
    memory: `${Math.round(totalmem() / 2 ** 20)} MiB`,
    load: loadavg().join(' '),
    uptime: `${Math.round(uptime())} s`,
  };
  return Object.entries(facts)
    .map(([name, fact]) => `${name}: ${fact.trim()}\n`)
    .join('');
}
