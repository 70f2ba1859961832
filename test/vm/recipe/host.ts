/** A host of the recipe lab, which runs shell scripts as root. */

import type { DebianMachine } from '../../deb/machine.js';
import { waitUntil, type WaitOptions } from '../../kit/wait.js';
import { VirtualMachine, type GuestCommandResult, type VirtualMachineOptions } from '../machine.js';

/** The time limit only ends a stuck run. */
const PATIENCE_MS = 600_000;

export const GUEST_PATIENCE: WaitOptions = { withinMs: PATIENCE_MS, everyMs: 2000 };

export abstract class LabHost {
  constructor(readonly name: string) {}

  protected abstract runLine(line: string): Promise<GuestCommandResult>;

  /** Runs a bash script, which ends at the first command that fails. A background job must redirect its output. */
  try(script: string): Promise<GuestCommandResult> {
    return this.runLine(`bash -ec $'${script.replace(/['\\]/g, '\\$&').replaceAll('\n', '\\n')}'`);
  }

  /** Runs a script and returns its output. If it fails, it throws an error that contains the output. */
  async run(script: string): Promise<string> {
    const { code, text } = await this.try(script);
    if (code !== 0) throw new Error(`${this.name}# ${script}\nexit code ${code}\n${text}`);
    return text.trim();
  }

  async succeeds(script: string): Promise<boolean> {
    return (await this.try(script)).code === 0;
  }

  /** Writes a file, and flushes it so that it survives a power loss. */
  async write(path: string, content: string | Buffer, mode = '644'): Promise<void> {
    const encoded = Buffer.from(content).toString('base64');
    await this.run(`base64 -d <<< '${encoded}' | install -D -m ${mode} /dev/stdin ${path}; sync -f ${path}`);
  }
}

/** A host with its own kernel. Its disks outlast a power loss, and its memory does not. */
export class Guest extends LabHost {
  readonly #options: VirtualMachineOptions;
  #machine: VirtualMachine | null = null;

  constructor(options: VirtualMachineOptions) {
    super(options.name);
    this.#options = options;
  }

  get isOn(): boolean {
    return this.#machine?.isOn ?? false;
  }

  protected async runLine(line: string): Promise<GuestCommandResult> {
    return this.isOn ? this.#machine!.run(line, PATIENCE_MS) : { code: 255, text: `${this.name} is off` };
  }

  /** Resolves when systemd has reached multi-user.target. */
  async powerOn(): Promise<void> {
    await this.powerOff();
    this.#machine = await VirtualMachine.boot(this.#options);
  }

  /** Kills QEMU. */
  async powerOff(): Promise<void> {
    await this.#machine?.end();
  }

  async setCarrier(card: number, up: boolean): Promise<void> {
    await this.#machine!.do('set_link', { name: `card${card}`, up });
  }

  async shutDown(): Promise<void> {
    await this.run('systemd-run --quiet --no-block systemctl reboot');
    await waitUntil(`${this.name} has shut down`, () => !this.isOn, GUEST_PATIENCE);
  }

  /** Shuts the guest down cleanly, and boots it again. */
  async reboot(): Promise<void> {
    await this.shutDown();
    await this.powerOn();
  }
}

/** A host made of namespaces on this machine's kernel. It is fast, but has no disks. */
export class Container extends LabHost {
  constructor(readonly machine: DebianMachine) {
    super(machine.name);
  }

  protected async runLine(line: string): Promise<GuestCommandResult> {
    const { text } = await this.machine.tryAsync(
      `set +e; export PATH=/usr/local/sbin:/usr/local/bin:$PATH; ${line}; echo " $?"`,
      PATIENCE_MS,
    );
    const end = /(?:^| )(\d+)$/.exec(text);
    return { code: Number(end?.[1] ?? 255), text: text.slice(0, end?.index) };
  }
}
