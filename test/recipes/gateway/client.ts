/** A client behind the gateway pair, which watches its default route and never reconnects its two downloads. */

import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import type { BackgroundProcess } from '../../../drivers/namespaces/shell.js';
import type { Namespace } from '../../drivers/linux/inside.js';
import { GuestServer } from './servers.js';
import { FAULT_NAMES, FAULTS, INTERNET, type FaultName, type GatewaySite } from './site.js';

/** The list ends with a reboot of the active server, so one more makes a rolling reboot. */
export const ALL_FAULTS: readonly FaultName[] = [...FAULT_NAMES, 'reboot'];
const SERVER = `require('net').createServer((socket) => setInterval(() => socket.write(Buffer.alloc(4000)), 100)).listen(80)`;

export class GatewayClient {
  readonly #site: GatewaySite;
  readonly #visitor: Namespace;
  readonly #routeMonitor: BackgroundProcess;

  constructor(site: GatewaySite) {
    this.#site = site;
    this.#visitor = site.addHost('visitor', 'lan');
    this.#routeMonitor = site.spawn(site.pc, 'sh', '-c', 'ip -6 monitor route | grep --line-buffered default >&2');
    site.spawn(site.provider, process.execPath, '-e', SERVER);
  }

  async startDownloads(): Promise<void> {
    const site = this.#site;
    await site.untilBatonIsReady();
    await site.untilAdvertisedTo(site.pc);
    for (const address of INTERNET) {
      site.spawn(site.pc, 'bash', '-c', `cat < /dev/tcp/${address}/80 > ${join(site.folder, address)}`);
    }
    await this.assertOnline();
  }

  /** Injects the fault into the active server, and repairs it once the other one serves. Throws if the client is harmed. */
  async survive(fault: FaultName): Promise<void> {
    const site = this.#site;
    const { active } = site;
    assert(active, 'the clients do not agree on the active server');
    const standby = site.servers.find((server) => server !== active)!;
    await site.until('the standby knows both downloads', async () => {
      const { text } = await standby.host.try('conntrackd -e');
      return text.match(/ESTABLISHED.*dport=80 /g)?.length === INTERNET.length;
    });
    // In a guest, the command would compete with batond for one emulated processor, and might find it unresponsive.
    await FAULTS[fault].inject(fault === 'move' && active instanceof GuestServer ? standby : active);
    await site.until(`${standby.host.name} takes over after ${fault}`, () => site.active === standby);
    await this.assertOnline();
    await FAULTS[fault].repair(active);
    await site.untilBatonIsReady();
    await this.assertOnline();
    assert(site.active === standby, 'the repair has moved the gateway');
  }

  /** Throws unless both downloads continue, a new client gets a default route, and this one has never lost its own. */
  async assertOnline(): Promise<void> {
    const site = this.#site;
    for (const state of ['down', 'up']) this.#visitor.ip(`link set eth0 ${state}`);
    for (const address of INTERNET) {
      const size = (): number => statSync(join(site.folder, address), { throwIfNoEntry: false })?.size ?? 0;
      const before = size();
      await site.until(`the download from ${address} continues`, () => size() > before);
    }
    await site.untilAdvertisedTo(this.#visitor);
    assert.match(this.routeChanges, /^default via fe80::1 dev eth0 proto ra .*$/);
  }

  get routeChanges(): string {
    return this.#routeMonitor.stderrTail;
  }
}
