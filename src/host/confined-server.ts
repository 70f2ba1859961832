/**
 * Starts a Node.js server without privileges (drivers/keeper/confine.c). In the sandbox of batond.service no process may
 * switch users, so systemd is then asked to start the server.
 */

import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { join, resolve } from 'node:path';
import { isSystemdRunning } from '../../drivers/agent/launcher.js';
import { keeperExecutablePath, runSystemdTool, startKeeperUnit } from '../../drivers/keeper/unit.js';
import { SMALL_HEAP_FLAGS } from './small-heap.js';

const START_TIMEOUT_MS = 30_000;
const CAP_SETGID_AND_SETUID = (1n << 6n) | (1n << 7n);
/** The variables that configure Node.js and TLS. The rest of the environment may contain credentials. */
const INHERITED_VARIABLES = ['LD_LIBRARY_PATH', 'NODE_OPTIONS', 'OPENSSL_CONF'];
/** Finds the service in /proc/self/cgroup, with either version of control groups. */
const OWN_SERVICE = /^\d+:(?:name=systemd)?:.*\/([^/\n]+\.service)(?:\/|$)/m;

/** None of these settings creates a mount namespace, which could keep a shared disk mounted. */
const UNIT_PROPERTIES = [
  'OOMScoreAdjust=0',
  'TasksMax=64',
  'LockPersonality=yes',
  'RestrictNamespaces=yes',
  'RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6',
  'SystemCallArchitectures=native',
  'SystemCallFilter=~@cpu-emulation @debug @module @mount @obsolete @raw-io @reboot @swap',
  'SystemCallErrorNumber=EPERM',
];

export interface ConfinedServer {
  /** The prefix of the unit's name, and the name of a private directory in `runDir`. */
  name: string;
  description: string;
  script: string;
  port: number;
  runDir: string;
}

/**
 * Starts the server and returns a connection to it, which the script has as file descriptor 3. The script must import
 * only Node's own modules, and must exit when the connection closes.
 */
export async function startConfinedServer(server: ConfinedServer, signal: AbortSignal): Promise<Socket> {
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => INHERITED_VARIABLES.includes(name)));
  if (process.getuid?.() === 0 && !canSwitchUser() && isSystemdRunning()) return startAsUnit(server, env, signal);
  const args = launcherArguments(server, '-');
  const child = spawn(keeperExecutablePath(), args, { env, cwd: '/', stdio: ['ignore', 'ignore', 'inherit', 'pipe'] });
  await once(child, 'spawn');
  return child.stdio[3] as Socket;
}

function launcherArguments({ port, script }: ConfinedServer, socketPath: string): string[] {
  return ['--confined', String(port), socketPath, script, process.execPath, ...SMALL_HEAP_FLAGS, '-'];
}

function canSwitchUser(): boolean {
  const [, effective = '0'] = /^CapEff:\s*(\w+)/m.exec(readFileSync('/proc/self/status', 'latin1')) ?? [];
  return (BigInt(`0x${effective}`) & CAP_SETGID_AND_SETUID) === CAP_SETGID_AND_SETUID;
}

/** Returns the properties that put a unit into the network namespace of this process, if systemd is in another one. */
function networkNamespaceProperties(): string[] {
  // Unlike /proc/1/ns/net, this file is accessible without CAP_SYS_PTRACE. Its inode differs between namespaces.
  const systemds = statSync('/proc/1/net/dev', { throwIfNoEntry: false });
  if (systemds === undefined || systemds.ino === statSync('/proc/self/net/dev').ino) return [];
  return [`NetworkNamespacePath=/proc/${process.pid}/ns/net`, 'PrivateMounts=no'];
}

/**
 * Returns the IP address filter of the service that this process runs in, which would also apply to a child process.
 * Throws an Error if systemd does not answer, because the server must not run without the filter.
 */
async function addressFilterProperties(): Promise<string[]> {
  const [, unit] = OWN_SERVICE.exec(readFileSync('/proc/self/cgroup', 'latin1')) ?? [];
  if (unit === undefined) return [];
  const shown = await runSystemdTool('systemctl', 'show', '--property=IPAddressAllow,IPAddressDeny', '--', unit);
  return [...shown.matchAll(/^(\w+)=(.+)$/gm)].flatMap(([, name, prefixes]) =>
    prefixes!.split(' ').map((prefix) => `${name}=${prefix}`),
  );
}

async function startAsUnit(server: ConfinedServer, env: NodeJS.ProcessEnv, signal: AbortSignal): Promise<Socket> {
  const { name, description, runDir } = server;
  const id = randomBytes(4).toString('hex');
  const directory = resolve(runDir, name);
  const properties = [
    `Description=${description}`,
    ...UNIT_PROPERTIES,
    ...networkNamespaceProperties(),
    ...(await addressFilterProperties()),
    ...Object.entries(env).map((variable) => `Environment=${JSON.stringify(variable.join('='))}`),
  ];
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const listener = createServer().listen(join(directory, id));
  const fail = (error: Error): void => void (listener.listenerCount('error') > 0 && listener.emit('error', error));
  const timer = setTimeout(
    () => fail(new Error(`${name} did not start. For details, run: journalctl -u ${name}-${id}`)),
    START_TIMEOUT_MS,
  );
  try {
    startKeeperUnit(`${name}-${id}`, properties, launcherArguments(server, join(directory, id))).catch(
      (error: { stderr?: string }) =>
        fail(new Error(`systemd cannot start ${name}: ${error.stderr?.trim() || 'systemd-run did not respond'}`)),
    );
    const [socket] = (await once(listener, 'connection', { signal })) as [Socket];
    return socket;
  } finally {
    clearTimeout(timer);
    listener.close();
    rmSync(directory, { recursive: true, force: true });
  }
}
