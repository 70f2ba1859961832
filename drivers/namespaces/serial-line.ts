/**
 * Emulates the serial line in a scenario run with two pseudo terminals joined by `line/line.c`, at the configured baud
 * rate.
 */

import { spawn, type ChildProcess } from 'node:child_process';
import { mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { createInterface } from 'node:readline';
import type { Scenario, SerialFault } from '../scenario/scenario.js';
import { compileLabProgram } from './lab-program.js';
import { labCommandDirectory } from './names.js';
import type { UndoFault } from './wire-faults.js';

interface Plan {
  nodes: string[];
  devices: string[];
  baud: number;
}

/**
 * Reads the serial line settings from the cluster configuration, whose `/lab/` paths have already been replaced with
 * real ones. Returns null if there is no serial line.
 */
function serialPlan(scenario: Scenario): Plan | null {
  const nodes = (scenario.cluster['nodes'] ?? {}) as Record<string, { serial?: { device: string; baud?: number } }>;
  const lines = Object.entries(nodes).flatMap(([node, { serial }]) => (serial ? [{ node, ...serial }] : []));
  if (lines.length !== 2) return null;
  return {
    nodes: lines.map(({ node }) => node),
    devices: lines.map(({ device }) => device),
    baud: lines[0]!.baud ?? 115_200,
  };
}

export class EmulatedSerialLine {
  readonly #plan: Plan;
  readonly #child: ChildProcess;
  readonly #ended: Promise<void>;
  /** The callbacks of the commands that await a reply. The emulator answers each command with one line. */
  readonly #waiting: (() => void)[] = [];

  private constructor(plan: Plan, child: ChildProcess) {
    this.#plan = plan;
    this.#child = child;
    this.#ended = new Promise((resolve) => child.once('close', () => resolve()));
    void this.#ended.then(() => this.#waiting.splice(0).forEach((done) => done()));
    createInterface({ input: child.stdout! }).on('line', () => this.#waiting.shift()?.());
  }

  /**
   * Starts the emulator between the devices in the scenario's configuration, or returns null if it names none. Throws
   * if they are real devices of this host.
   */
  static async start(scenario: Scenario, prefix: string): Promise<EmulatedSerialLine | null> {
    const plan = serialPlan(scenario);
    const foreign = plan?.devices.find(
      (device, i, all) => dirname(device) !== labCommandDirectory(prefix) || all.indexOf(device) < i,
    );
    if (foreign !== undefined) {
      throw new Error(
        `serial: a scenario cannot use the real device ${foreign}. Give each node its own emulated device, in the form /lab/NAME.`,
      );
    }
    return plan === null ? null : EmulatedSerialLine.open(plan.nodes, plan.devices, plan.baud);
  }

  /** Starts the emulator. `devices` lists the paths at which the terminals appear, in the order of `nodes`. */
  static async open(nodes: string[], devices: string[], baud: number): Promise<EmulatedSerialLine> {
    for (const device of devices) await mkdir(dirname(device), { recursive: true, mode: 0o755 });
    const child = spawn(await compileLabProgram('line'), [String(baud), ...devices], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    const line = new EmulatedSerialLine({ nodes, devices, baud }, child);
    await new Promise<void>((resolve) => line.#waiting.push(resolve));
    if (child.exitCode !== null) throw new Error('the serial line emulator did not start');
    return line;
  }

  get pid(): number {
    return this.#child.pid!;
  }

  async injectFault(fault: SerialFault): Promise<UndoFault> {
    switch (fault.fault) {
      case 'serial-cut':
        await this.#sendCommand('cut');
        return () => this.#sendCommand('join');
      case 'serial-unplug': {
        const side = this.#plan.nodes.indexOf(fault.node);
        if (side < 0) throw new Error(`node "${fault.node}" has no serial line`);
        await this.#sendCommand(`unplug ${side}`);
        return () => this.#sendCommand(`plug ${side}`);
      }
      case 'serial-noise':
        await this.#sendCommand(`noise ${fault.percent / 100}`);
        return () => this.#sendCommand('noise 0');
    }
  }

  #sendCommand(command: string): Promise<void> {
    const done = new Promise<void>((resolve) => this.#waiting.push(resolve));
    this.#child.stdin!.write(`${command}\n`);
    return done;
  }

  async stop(): Promise<void> {
    this.#child.stdin!.end();
    await this.#ended;
  }
}
