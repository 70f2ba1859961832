/**
 * Runs Debian's keepalived on the nodes of a lab in a typical setup: VRRP version 3 on eth0, with all addresses in one
 * instance.
 */

import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { join } from 'node:path';
import type { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { signalAll } from '../../drivers/namespaces/power.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';

/** The VRRP priorities by rank. A planned move applies a weight that drops the first node below the others. */
const PRIORITIES = [181, 171, 161];
/** After the master has resigned, a backup waits for its skew time, which these priorities make as short as possible. */
export const HIGHEST_PRIORITIES = [254, 253];
const MOVED_AWAY = -50;
/**
 * The maximum number of addresses in a VRRP advertisement. The remaining addresses move with them without being
 * advertised.
 */
const ADVERTISED_MAX = 20;

/** A tracked script or process: its top-level block, and the block in the instance that refers to it. */
export interface KeepalivedTracking {
  definition: string;
  reference: string;
}

export interface KeepalivedNodeOptions {
  node: string;
  namespace: string;
  /** The folder for this instance's files. */
  folder: string;
  /** The node's position in the order of preference, starting at 0. */
  rank: number;
  /** The default is eth0. */
  nic?: string;
  /** The interface of the addresses, if it is not the one that carries VRRP. keepalived then tracks it too. */
  addressNic?: string;
  /** Replaces the priorities by rank. */
  priorities?: readonly number[];
  tracking?: KeepalivedTracking | undefined;
  /** Further lines of the VRRP instance. */
  settings?: string;
  isRealTime?: boolean;
}

/** Returns an installation hint if keepalived is missing, or null if it is installed. */
export function whyKeepalivedUnavailable(): string | null {
  const found = spawnSync('keepalived', ['--version']).status === 0;
  return found ? null : 'keepalived is not installed: apt-get install keepalived';
}

/**
 * Returns the advertisement interval, in seconds, at which the first backup declares the master down after
 * `nodeTimeoutMs` (RFC 9568 section 6.1: three intervals plus the priority skew). It is rounded to hundredths of a
 * second, the finest resolution available.
 */
export function advertIntervalSeconds(nodeTimeoutMs: number): number {
  const skew = (256 - PRIORITIES[1]!) / 256;
  return Math.max(0.01, Math.round(nodeTimeoutMs / 10 / (3 + skew)) / 100);
}

/** Returns the first backup's master-down interval in milliseconds for the given advertisement interval. */
export function masterDownMs(intervalS: number): number {
  return intervalS * 1000 * (3 + (256 - PRIORITIES[1]!) / 256);
}

export class Keepalived {
  readonly #place: KeepalivedNodeOptions;
  readonly #intervalS: number;
  readonly #addresses: readonly string[];
  #child: ChildProcess | null = null;
  #ended: Promise<void> = Promise.resolve();

  constructor(place: KeepalivedNodeOptions, intervalS: number, addresses: readonly string[]) {
    this.#place = place;
    this.#intervalS = intervalS;
    this.#addresses = addresses;
    mkdirSync(place.folder, { recursive: true });
    writeFileSync(this.#weight, '0\n');
    writeFileSync(join(place.folder, 'keepalived.conf'), this.#configuration());
  }

  start(): void {
    const { namespace, folder } = this.#place;
    const file = (name: string): string => join(folder, name);
    const words = ['--dont-fork', '--log-console', '--vrrp', '--use-file', file('keepalived.conf')];
    const pids = ['--pid', file('pid'), '--vrrp_pid', file('vrrp_pid')];
    // Process events exist only in the initial network namespace, so for tracking, keepalived must enter the node's itself.
    const [program, ...enter] = this.#place.tracking
      ? ['keepalived', '--namespace', namespace]
      : ['ip', 'netns', 'exec', namespace, 'keepalived'];
    const child = spawn(program, [...enter, ...words, ...pids], {
      stdio: 'ignore',
      detached: true,
    });
    this.#child = child;
    this.#ended = new Promise((resolve) => child.on('close', () => resolve()).on('error', () => resolve()));
  }

  /** Sends a signal to keepalived and to its worker, which is in the same process group. */
  signal(signal: NodeJS.Signals): void {
    if (this.#child?.pid !== undefined) signalAll([-this.#child.pid], signal);
  }

  async end(signal: NodeJS.Signals): Promise<void> {
    if (this.#child === null) return;
    if (signal === 'SIGTERM') {
      process.kill(Number(readFileSync(join(this.#place.folder, 'pid'), 'utf8')), signal);
    } else {
      // The worker would shut down gracefully when its parent dies, so it is suspended first.
      this.signal('SIGSTOP');
      this.signal(signal);
    }
    await this.#ended;
    this.#child = null;
    // A killed worker may not have been reaped yet, and its PID file would then prevent the next start.
    for (const name of ['pid', 'vrrp_pid']) rmSync(join(this.#place.folder, name), { force: true });
    rmSync(join('/run/keepalived', this.#place.namespace), { recursive: true, force: true });
  }

  /**
   * Lowers the priority to cause a planned move to the next node if `away` is true, and restores the priority
   * otherwise.
   */
  setDemoted(away: boolean): void {
    writeFileSync(this.#weight, `${away ? MOVED_AWAY : 0}\n`);
  }

  get #weight(): string {
    return join(this.#place.folder, 'weight');
  }

  #configuration(): string {
    const { addressNic, priorities = PRIORITIES } = this.#place;
    const device = addressNic === undefined ? '' : ` dev ${addressNic}`;
    const lines = (addresses: readonly string[]): string =>
      addresses.map((text) => `    ${text}/${isIPv6(text) ? 128 : 32}${device}`).join('\n');
    // An advertisement holds addresses of only one family.
    const advertised = this.#addresses.filter((text) => !isIPv6(text)).slice(0, ADVERTISED_MAX);
    const excluded = this.#addresses.filter((text) => !advertised.includes(text));
    return `global_defs {
  vrrp_version 3
  ${this.#place.isRealTime ? 'vrrp_rt_priority 10' : ''}
}
track_file weight {
  file ${this.#weight}
}
${this.#place.tracking?.definition ?? ''}
vrrp_instance web {
  ${this.#place.tracking?.reference ?? ''}
  ${this.#place.settings ?? ''}
  state BACKUP
  interface ${this.#place.nic ?? 'eth0'}
  virtual_router_id 51
  priority ${priorities[this.#place.rank]}
  advert_int ${this.#intervalS}
  virtual_ipaddress {
${lines(advertised)}
  }
${excluded.length > 0 ? `  virtual_ipaddress_excluded {\n${lines(excluded)}\n  }\n` : ''}  track_file {
    weight weight 1
  }
}
`;
  }
}

/** Runs keepalived on `nodes`, in that order of preference, until `measure` has finished. */
export async function withKeepalived<T>(
  lab: NamespacesLab,
  nodes: readonly string[],
  intervalS: number,
  addresses: readonly string[],
  measure: () => Promise<T>,
  optionsOf?: (node: string) => Partial<KeepalivedNodeOptions>,
): Promise<T> {
  const folder = createTempDirectory('bench-keepalived');
  const daemons = nodes.map((node, rank) => {
    const place = {
      node,
      namespace: lab.namespaceOf(node),
      folder: join(folder, node),
      rank,
      ...optionsOf?.(node),
    };
    return new Keepalived(place, intervalS, addresses);
  });
  try {
    for (const daemon of daemons) daemon.start();
    return await measure();
  } finally {
    for (const daemon of daemons) await daemon.end('SIGKILL');
    removeDirectory(folder);
  }
}
