/**
 * Builds the `baton support` archive (docs/operating/troubleshooting.md). It includes only the files named here, never
 * a whole directory, and all content is redacted. The information about the host omits the process list and the
 * environment, because both can contain passwords.
 */

import { statSync } from 'node:fs';
import { hostname, cpus, loadavg, machine, release, totalmem, uptime } from 'node:os';
import { join, resolve } from 'node:path';
import { toTerminalSafeJson } from '../../config/reading/characters.js';
import { batonExecutablePath, buildCommit, packageVersion } from '../../config/version.js';
import { readFileOrNull } from '../../host/host-files.js';
import { captureCommandOutput, type SupportArchiveEntry } from './archive-entry.js';
import { queryDaemonForSupport, daemonArchiveEntries } from './daemon-parts.js';
import {
  readNodeNameFromEventLog,
  batonFileArchiveEntries,
  scanBatonFiles,
  flightRecordingArchiveEntries,
  redactedConfigText,
  type ScannedBatonFiles,
  type BatonPaths,
} from './own-files.js';
import { createRedactor } from './redact.js';
import { writeTar, type TarMember } from './tar.js';

export interface SupportArchiveOptions extends BatonPaths {
  /** The path of the archive, or of a directory to create it in. */
  out: string;
  node: string | undefined;
  recordings: boolean;
  signal: AbortSignal;
  /** Called with each file's name before that file is collected. */
  progress: (name: string) => void;
}

/** The manifest `contents.json`, which is the archive's last file. */
export interface SupportArchiveManifest {
  format: 1;
  baton: string;
  /** The commit of the build that wrote the archive, or null if it is unknown. */
  commit: string | null;
  node: string;
  made: string;
  /**
   * Whether the configuration's secrets are known. It is false if the file is invalid or unreadable, in which case a
   * password may not have been redacted.
   */
  secretsKnown: boolean;
  files: { name: string; bytes: number }[];
  missing: { name: string; why: string }[];
}

/** The timeout for `baton doctor`, which can spend up to 20 s querying unreachable nodes. */
const DOCTOR_WITHIN_MS = 60_000;

/**
 * Writes the archive, or throws `ErrnoException` if that fails. A file that cannot be collected is not an error, and is
 * listed in the manifest.
 */
export async function writeSupportArchive(
  options: SupportArchiveOptions,
): Promise<SupportArchiveManifest & { path: string }> {
  options.progress('status');
  const answers = await queryDaemonForSupport(options.runDir);
  const own = scanBatonFiles(options);
  const node =
    options.node ?? (answers instanceof Error ? await readNodeNameFromEventLog(options) : answers.daemon.status.node);
  const parts = [
    ...daemonArchiveEntries(answers),
    ...batonFileArchiveEntries(options, own),
    ...hostArchiveEntries(options.signal),
    doctorEntry(options, own, node),
    ...(options.recordings ? flightRecordingArchiveEntries(options) : []),
  ];
  const contents: SupportArchiveManifest = {
    format: 1,
    baton: packageVersion(),
    commit: buildCommit(),
    node: node ?? hostname(),
    made: new Date().toISOString(),
    secretsKnown: !(own.file instanceof Error) && own.file.shown !== null,
    files: [],
    missing: [],
  };
  const name = `baton-support-${contents.node.replace(/[^\w.-]/g, '_')}-${contents.made.replace(/[-:]|\.\d+/g, '')}`;
  const isFolder = statSync(options.out, { throwIfNoEntry: false })?.isDirectory() ?? false;
  const path = resolve(isFolder ? join(options.out, `${name}.tar.gz`) : options.out);
  const redact = createRedactor(own.secrets);

  async function* members(): AsyncIterable<TarMember> {
    for (const part of [...parts, { name: 'contents.json', read: () => `${toTerminalSafeJson(contents, 2)}\n` }]) {
      options.progress(part.name);
      const content = await collectEntry(part, redact, contents);
      if (content !== null) yield { folder: name, name: part.name, content };
    }
  }
  await writeTar(path, members(), options.signal);
  return { path, ...contents };
}

/** Reads and redacts one entry, and records the result in `contents`. Returns null if the entry cannot be collected. */
async function collectEntry(
  part: SupportArchiveEntry,
  redact: (text: string) => string,
  contents: SupportArchiveManifest,
): Promise<Buffer | null> {
  try {
    const content = Buffer.from(redact(await part.read()));
    contents.files.push({ name: part.name, bytes: content.length });
    return content;
  } catch (error) {
    contents.missing.push({ name: part.name, why: redact((error as Error).message.split('\n')[0]!) });
    return null;
  }
}

/** Returns the entry for `baton doctor`, which runs in its own process so that it can be killed if it hangs. */
function doctorEntry(
  { config, runDir, stateDir, signal }: SupportArchiveOptions,
  own: ScannedBatonFiles,
  node: string | undefined,
): SupportArchiveEntry {
  const baton = [process.execPath, batonExecutablePath()];
  const flags = [`--config=${config}`, `--run-dir=${runDir}`, `--state-dir=${stateDir}`];
  if (node !== undefined) flags.push(`--node=${node}`);
  const read = (): Promise<string> => {
    // This call throws if the configuration is invalid, which skips `baton doctor`. It would only quote the invalid
    // values, which may be passwords.
    redactedConfigText(own);
    return captureCommandOutput([...baton, 'doctor', ...flags], signal, DOCTOR_WITHIN_MS);
  };
  return { name: 'doctor.txt', read };
}

const COMMANDS: Readonly<Record<string, readonly string[]>> = {
  links: ['ip -details -statistics link show'],
  addresses: ['ip address show'],
  routes: ['ip -4 route show table all', 'ip -6 route show table all', 'ip -4 rule show', 'ip -6 rule show'],
  neighbours: ['ip neighbour show'],
  nftables: ['nft list ruleset'],
  'systemd-log': ['journalctl --unit batond --unit baton-gate --lines 20000 --output short-iso-precise --no-pager'],
};

function hostArchiveEntries(signal: AbortSignal): SupportArchiveEntry[] {
  const transcript = async (lines: readonly string[]): Promise<string> => {
    const printed = lines.map(async (line) => `$ ${line}\n${await captureCommandOutput(line.split(' '), signal)}`);
    return (await Promise.all(printed)).join('\n');
  };
  return [
    { name: 'versions.txt', read: () => versions(signal) },
    ...Object.entries(COMMANDS).map(([name, lines]) => ({ name: `host/${name}.txt`, read: () => transcript(lines) })),
  ];
}

async function versions(signal: AbortSignal): Promise<string> {
  const tool = (...args: string[]): Promise<string> =>
    captureCommandOutput(args, signal).catch((error: Error) => error.message);
  const facts = {
    baton: packageVersion(),
    commit: buildCommit() ?? 'unknown',
    node: process.version,
    kernel: `${release()} ${machine()}`,
    system: /^PRETTY_NAME="?([^"\n]*)/m.exec(readFileOrNull('/etc/os-release') ?? '')?.[1] ?? 'unknown',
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
