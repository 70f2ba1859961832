/**
 * Supervises the companion process (src/companion), which runs the web console, metrics, notifications and similar
 * services. It runs while the configuration enables at least one of them, and is restarted if it dies.
 */

import { fork, type ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import {
  enabledCompanionServices,
  COMPANION_SHUTDOWN_TIMEOUT_MS,
  type CompanionConfig,
  type CompanionAlarmMessage,
} from '../companion/protocol.js';
import { packageRoot } from '../config/version.js';
import { COMPANION_SERVICES } from '../core/reporting/cause.js';
import { SMALL_HEAP_FLAGS } from '../host/small-heap.js';
import type { DaemonAlarms } from './alarms.js';

const PROGRAM = fileURLToPath(new URL('dist/src/companion/main.js', packageRoot()));
const RESTART_DELAY_MS = 2000;
/**
 * The alarm about a failed companion process (web console, metrics, notifications) is cleared once the process has been
 * running this long.
 */
const HEALTHY_AFTER_MS = 10_000;
/**
 * The time that the companion process (web console, metrics, notifications) gets to exit. It is short because a batond
 * restart waits for it, and may have to finish within the lease.
 */
const EXIT_TIMEOUT_MS = 300;

export class CompanionSupervisor {
  readonly #alarms: DaemonAlarms;
  readonly #onDelivery: (isFailing: boolean) => void;
  #isDeliveryFailing = false;
  #assignment: CompanionConfig | null = null;
  #child: ChildProcess | null = null;
  #timer: NodeJS.Timeout | undefined;

  /** `onDelivery` learns whether this node's notifications fail to arrive, which need not raise an alarm. */
  constructor(alarms: DaemonAlarms, onDelivery: (isFailing: boolean) => void) {
    this.#alarms = alarms;
    this.#onDelivery = onDelivery;
  }

  /**
   * Restarts the companion for a new configuration. The old process exits before the new one starts, because both use
   * the same port and files.
   */
  applyConfig(assignment: CompanionConfig): void {
    if (assignment.cluster.digest === this.#assignment?.cluster.digest) return;
    const services = enabledCompanionServices(assignment);
    this.#assignment = services.length > 0 ? assignment : null;
    for (const service of COMPANION_SERVICES) {
      if (!services.includes(service)) this.#report({ duty: service, text: null });
    }
    if (services.length === 0) this.#alarms.clear('companion');
    if (this.#child === null) this.#start();
    else this.#terminate(this.#child, COMPANION_SHUTDOWN_TIMEOUT_MS);
  }

  /** After a final stop, the companion may still have to report an outage, and no new daemon is waiting. */
  async close(isFinal: boolean): Promise<void> {
    this.#assignment = null;
    clearTimeout(this.#timer);
    const child = this.#child;
    if (child === null) return;
    this.#terminate(child, isFinal ? COMPANION_SHUTDOWN_TIMEOUT_MS : EXIT_TIMEOUT_MS);
    await new Promise((resolve) => child.once('exit', resolve).once('error', resolve));
  }

  #report({ duty: service, text, isPaused }: CompanionAlarmMessage): void {
    this.#alarms.reporter(service, {})(text);
    const isFailing = text !== null || isPaused === true;
    if (service !== 'notify' || isFailing === this.#isDeliveryFailing) return;
    this.#isDeliveryFailing = isFailing;
    this.#onDelivery(isFailing);
  }

  #terminate(child: ChildProcess, withinMs: number): void {
    if (child.connected) child.disconnect();
    const timer = setTimeout(() => child.kill('SIGKILL'), withinMs);
    child.once('exit', () => clearTimeout(timer));
  }

  #start(): void {
    clearTimeout(this.#timer);
    const assignment = this.#assignment;
    if (assignment === null) return;
    // NOTIFY_SOCKET is removed so that nothing the companion starts can notify systemd on batond's behalf.
    const env = { ...process.env, NOTIFY_SOCKET: undefined };
    // In a session of its own, the companion does not share batond's raised CPU share.
    const child = fork(PROGRAM, [], { env, execArgv: SMALL_HEAP_FLAGS, detached: true });
    this.#child = child;
    const ended = (how: string): void => {
      if (this.#child !== child) return;
      this.#child = null;
      clearTimeout(this.#timer);
      if (this.#assignment !== assignment) return this.#start();
      this.#alarms.raise('companion', { services: enabledCompanionServices(assignment), error: how });
      this.#timer = setTimeout(() => this.#start(), RESTART_DELAY_MS);
    };
    child.on('exit', (code, signal) => ended(signal ? `was killed by ${signal}` : `exited with code ${code}`));
    child.on('error', (error) => child.pid === undefined && ended(`cannot be started: ${error.message}`));
    if (child.pid === undefined) return;
    child.on('message', (message: CompanionAlarmMessage) => this.#report(message));
    child.send(assignment);
    this.#timer = setTimeout(() => this.#alarms.clear('companion'), HEALTHY_AFTER_MS);
  }
}
