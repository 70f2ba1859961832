/**
 * Creates network namespaces for tests, and calls functions inside them.
 *
 *   const ns = new Namespace('sock', 'a');
 *   const names = await ns.call<string[]>(new URL('./inside/socket.ts', import.meta.url), 'listNics', 'eth0');
 *
 * The function runs in a separate process in the namespace. Its arguments and return value are passed as JSON.
 */

import { execFileSync, spawn } from 'node:child_process';
import { release } from 'node:os';
import { canCreateNamespaces } from '../../../drivers/namespaces/prerequisites.js';
import { compiledPathOf } from '../../kit/compiled.js';
import { addNamespace, deleteNamespace } from '../../kit/namespace.js';

/** Whether the tests run as root with permission to create namespaces. */
export const asRoot = canCreateNamespaces();

const [major = 0, minor = 0] = release().split('.').map(Number);

/** Returns whether the running kernel is older than the given version. */
export function isKernelBefore(wantedMajor: number, wantedMinor: number): boolean {
  return major < wantedMajor || (major === wantedMajor && minor < wantedMinor);
}

/** Returns the command that calls an exported function of a module, and sends its result to the parent process. */
export function commandToCall(module: URL, name: string, ...args: unknown[]): string[] {
  const caller = compiledPathOf(new URL('inside-call.ts', import.meta.url));
  return [process.execPath, caller, compiledPathOf(module), name, JSON.stringify(args)];
}

export class Namespace {
  readonly name: string;

  /** Creates the namespace `bt-<test>-<pid>-<which>`, after removing namespaces left by killed runs of the same test. */
  constructor(test: string, which: string) {
    this.name = `bt-${test}-${process.pid}-${which}`;
    addNamespace(this.name);
    this.ip('link set lo up');
  }

  /**
   * Runs an `ip` command in the namespace and returns its output, as in `ns.ip('link add eth0 type veth peer name
   * eth1')`.
   */
  ip(line: string): string {
    return ip('-n', this.name, ...line.split(' '));
  }

  /** Runs a system program in the namespace and returns its output. */
  run(program: string, ...args: string[]): string {
    return ip('netns', 'exec', this.name, program, ...args);
  }

  /**
   * Calls an exported function of a TypeScript module in the namespace. On failure, rejects with the error and the
   * process's output.
   */
  call<T>(module: URL, name: string, ...args: unknown[]): Promise<T> {
    const child = spawn('ip', ['netns', 'exec', this.name, ...commandToCall(module, name, ...args)], {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      serialization: 'json',
    });
    let printed = '';
    let value: { is: T } | undefined;
    child.stdout?.on('data', (chunk) => (printed += String(chunk)));
    child.stderr?.on('data', (chunk) => (printed += String(chunk)));
    child.on('message', (message) => (value = { is: message as T }));
    return new Promise((resolve, reject) => {
      child.on('error', reject);
      child.on('close', (code, signal) => {
        if (value !== undefined) resolve(value.is);
        else reject(new Error(`${name} inside ${this.name} ended with ${signal ?? code}\n${printed}`));
      });
    });
  }

  /** Deletes the namespace. Throws if it still exists afterward. */
  remove(): void {
    deleteNamespace(this.name);
  }
}

function ip(...args: string[]): string {
  return execFileSync('ip', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });
}
