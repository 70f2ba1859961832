/**
 * One virtual machine on an emulated processor. It boots from the image and takes commands over a serial port. The QEMU
 * monitor freezes it and unplugs its NICs.
 *
 *     run(command) ──▶ virtio-serial ──▶ guest/command-loop ──▶ bash -c        do(command) ──▶ QMP ──▶ QEMU
 */

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream, existsSync } from 'node:fs';
import { createConnection, type Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { hostProgram, type GuestKernel } from './kernel.js';
import { QemuMonitor } from './qmp.js';

/** These limits are on the host's clock and only end a stuck run, so they allow for a very busy host. */
const BOOT_WITHIN_MS = 900_000;
const COMMAND_WITHIN_MS = 1_800_000;
/** The options after the first three turn off work that is slow to emulate and has no effect on networking. */
const KERNEL_OPTIONS =
  'console=ttyS0 quiet panic=-1 mitigations=off nokaslr norandmaps cryptomgr.notests init_on_alloc=0';
/**
 * A machine without NICs counts one nanosecond for each instruction and skips idle time. Load on the host then makes a
 * run longer, but does not change what the guest measures. Any amount of guest time may pass between two commands.
 */
const INSTRUCTION_CLOCK = ['-icount', 'shift=0,sleep=off', '-append', KERNEL_OPTIONS];
/**
 * A machine with NICs must keep pace with its peers on the host. It uses only clocks whose rate the emulation can tell
 * it, because a guest that calibrates the others on a busy host is far off.
 */
function hostClock(counterKhz?: number): string[] {
  const source = counterKhz ? `tsc_early_khz=${counterKhz} tsc=reliable` : 'clocksource=hpet tsc=unstable';
  return ['-append', `${KERNEL_OPTIONS} ${source} noapictimer no_timer_check`];
}
/** The Cortex-A76 supports 16 KB pages. This machine has no NICs, so it uses the instruction clock. */
const ARM64_MACHINE = [
  ...['-machine', 'virt', '-cpu', 'cortex-a76'],
  ...INSTRUCTION_CLOCK.map((argument) => argument.replace('ttyS0', 'ttyAMA0')),
];
const END = /\x01(\d+)\n$/; // eslint-disable-line no-control-regex -- the guest marks the end of an answer so

export interface VirtualMachineOptions {
  kernel: GuestKernel;
  image: string;
  /** The folder for the machine's sockets and console log. */
  folder: string;
  name: string;
  memoryMb?: number;
  /** The rate of the host's time stamp counter. A guest with NICs then uses that clock, which is faster to read. */
  counterKhz?: number | undefined;
  /** The QEMU arguments that create the machine's NICs. */
  cards?: readonly string[];
  /** The raw images of the machine's disks, /dev/vda first. Several machines can use one image at the same time. */
  disks?: readonly string[];
  /** The network namespace in which QEMU runs, so that it can use the tap devices there. */
  namespace?: string;
}

export interface GuestCommandResult {
  code: number;
  text: string;
}

export class VirtualMachine {
  readonly name: string;
  readonly #child: ChildProcess;
  readonly #monitor: QemuMonitor;
  readonly #port: Socket;
  /** The uptime of the guest's kernel, in seconds, when the guest became ready. */
  readonly readyAfterS: number;
  #output = '';
  #busy: Promise<unknown> = Promise.resolve();

  private constructor(name: string, child: ChildProcess, monitor: QemuMonitor, port: Socket, ready: string) {
    this.name = name;
    this.#child = child;
    this.#monitor = monitor;
    this.#port = port;
    this.readyAfterS = Number(/^ready (\S+)/.exec(ready)?.[1]);
    port.setEncoding('utf8').on('data', (text: string) => (this.#output += text));
  }

  /**
   * Boots a machine, and resolves when the guest accepts commands. On failure, it rejects with the end of the console
   * output.
   */
  static async boot(options: VirtualMachineOptions): Promise<VirtualMachine> {
    const { folder, name } = options;
    const [port, monitor] = [join(folder, `${name}.port`), join(folder, `${name}.qmp`)];
    // Without the signal, QEMU would run forever after the test was killed.
    const child = spawn('setpriv', ['--pdeathsig', 'KILL', ...qemuArguments(options, port, monitor)], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const console = createWriteStream(join(folder, `${name}.console`));
    let consoleTail = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => {
        consoleTail = (consoleTail + text).slice(-4000);
        console.write(text);
      });
    }
    child.on('error', (error) => (consoleTail += error.message));
    try {
      const socket = await connect(port, child);
      const ready = await firstLine(socket);
      return new VirtualMachine(name, child, await QemuMonitor.open(monitor), socket, ready);
    } catch (error) {
      child.kill('SIGKILL');
      throw new Error(`${name} does not boot: ${(error as Error).message}\n${consoleTail}`, { cause: error });
    }
  }

  /**
   * Runs one line in the guest's shell. If the command times out, the promise rejects and the machine can no longer be
   * used.
   */
  run(command: string, withinMs = COMMAND_WITHIN_MS): Promise<GuestCommandResult> {
    const answer = this.#busy.then(() => this.#ask(command, withinMs));
    this.#busy = answer.catch(() => {});
    return answer;
  }

  /** Runs a command like `run`, but rejects with its output if it fails. */
  async runOrThrow(command: string, withinMs?: number): Promise<string> {
    const { code, text } = await this.run(command, withinMs);
    if (code !== 0) throw new Error(`${this.name}: ${command}: exit code ${code}\n${text}`);
    return text;
  }

  async #ask(command: string, withinMs: number): Promise<GuestCommandResult> {
    if (command.includes('\n')) throw new Error('a command for the guest is one line');
    this.#output = '';
    this.#port.write(`${command}\n`);
    const until = performance.now() + withinMs;
    for (;;) {
      const end = END.exec(this.#output);
      if (end) return { code: Number(end[1]), text: this.#output.slice(0, end.index).replaceAll('\r\n', '\n') };
      if (!this.isOn) throw new Error(`${this.name} is gone`);
      if (performance.now() > until) {
        throw new Error(`${this.name}: no end of "${command}" within ${withinMs / 1000} s; so far:\n${this.#output}`);
      }
      await once(this.#port, 'data', { signal: AbortSignal.timeout(1000) }).catch(() => {});
    }
  }

  /** Sends a QEMU monitor command, such as `stop`, `cont` or `set_link`. */
  do(command: string, given?: Record<string, unknown>): Promise<unknown> {
    return this.#monitor.do(command, given);
  }

  /** Whether QEMU is running. It ends when the guest shuts down or reboots. */
  get isOn(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  async end(): Promise<void> {
    this.#monitor.close();
    this.#port.destroy();
    if (!this.isOn) return;
    const gone = new Promise((resolve) => this.#child.once('exit', resolve));
    this.#child.kill('SIGKILL');
    await gone;
  }
}

function qemuArguments(
  { kernel, image, cards = [], disks = [], memoryMb = 1280, counterKhz, namespace }: VirtualMachineOptions,
  port: string,
  monitor: string,
): string[] {
  return [
    ...(namespace === undefined ? [] : ['ip', 'netns', 'exec', namespace]),
    ...[
      hostProgram(kernel.isArm64 ? 'qemu-system-aarch64' : 'qemu-system-x86_64'),
      '-accel',
      'tcg',
      '-smp',
      '1',
      '-m',
      String(memoryMb),
    ],
    ...['-nodefaults', '-no-user-config', '-display', 'none', '-no-reboot', '-serial', 'stdio'],
    ...['-kernel', kernel.vmlinuz, '-initrd', image],
    ...(kernel.isArm64 ? ARM64_MACHINE : cards.length === 0 ? INSTRUCTION_CLOCK : hostClock(counterKhz)),
    ...['-device', 'virtio-serial-pci', '-chardev', `socket,id=port,path=${port},server=on,wait=on`],
    ...['-device', 'virtserialport,chardev=port,name=baton'],
    ...['-object', 'rng-random,id=rng,filename=/dev/urandom', '-device', 'virtio-rng-pci,rng=rng'],
    ...['-qmp', `unix:${monitor},server=on,wait=off`],
    ...cards,
    ...disks.flatMap((disk) => ['-drive', `file=${disk},if=virtio,format=raw,cache=unsafe,file.locking=off`]),
  ];
}

async function connect(path: string, child: ChildProcess): Promise<Socket> {
  const until = performance.now() + BOOT_WITHIN_MS;
  while (performance.now() < until && child.exitCode === null) {
    if (existsSync(path)) {
      const socket = createConnection(path);
      const open = await new Promise<boolean>((resolve) => {
        socket.once('connect', () => resolve(true));
        socket.once('error', () => resolve(false));
      });
      if (open) return socket;
    }
    await sleep(20);
  }
  throw new Error('QEMU ended, or opened no port');
}

function firstLine(socket: Socket): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = '';
    const late = setTimeout(() => reject(new Error(`not ready within ${BOOT_WITHIN_MS / 1000} s`)), BOOT_WITHIN_MS);
    const ended = (): void => reject(new Error('it ended'));
    const take = (chunk: Buffer): void => {
      text += chunk.toString();
      if (!text.includes('\n')) return;
      clearTimeout(late);
      socket.off('data', take).off('close', ended);
      resolve(text);
    };
    socket.on('data', take).on('close', ended);
  });
}
