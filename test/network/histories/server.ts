/** One server of a site, with its cables. */

import { execFile, spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { DebianMachine } from '../../deb/machine.js';
import { Namespace } from '../../drivers/linux/inside.js';
import { HostOverlay } from '../host-overlay.js';
import type { Action } from './history.js';
import type { NodeEvent } from './judge.js';
import { addressesOf, hostSetup, macOf, MANAGER_COMMANDS, nicsOf, VIRTUAL_IPS } from './site.js';
import type { Nic, NodeName, Site } from './site.js';

const LIST_STATE = 'ip -o address; for family in -4 -6; do ip $family -o route show table all; ip $family rule; done';
/** These parts of a line change without a reason. */
const VOLATILE = /^\d+: |\\.*valid_lft.*|expires -?\d+sec|nhid \d+|tentative|nodad/g;
/** After a restart, systemd-networkd 252 renews a leased address without its metric, whether or not baton runs. */
const METRIC_OF_LEASE = /(?<=inet 10\.77\.0\.\d\/24|proto kernel scope link src 10\.77\.0\.\d) metric 1024/;
/** NetworkManager adds this route if it activates the primary while the subnet's route is on the standby, and keeps it. */
const ROUTE_TO_GATEWAY = /^(?:10\.77\.0\.25[34]|fd77::f[de]) dev eth0 (?:table 77 )?proto static /;
/** RFC 2131 section 4.1 limits the time between two attempts to 64 s. */
const DHCP_BACK_OFF_MAX_MS = 70_000;

export class Server {
  readonly node: NodeName;
  readonly space: Namespace;
  readonly machine: DebianMachine;
  readonly events: NodeEvent[] = [];
  readonly #site: Site;
  readonly #lan: Namespace;
  readonly #overlay: HostOverlay;
  readonly #faulty = new Set<Nic>();
  readonly #commands: Promise<unknown>[] = [];
  #isBooting = false;
  #awaitedLeases = 0;

  /** `id` is unique among the sites of this process, and `lan` is the namespace of the bridge `lan`. */
  constructor(id: string, node: NodeName, site: Site, lan: Namespace) {
    this.node = node;
    this.space = new Namespace('histories', `${id}-${node}`);
    this.#site = site;
    this.#lan = lan;
    this.#overlay = new HostOverlay(`${id}-${node}`, this.space.name, hostSetup(site, node));
    this.machine = this.#overlay.machine;
    for (const nic of nicsOf(site)) {
      this.space.ip(`link add ${nic} address ${macOf(node, nic)} type veth peer name ${node}-${nic} netns ${lan.name}`);
      lan.ip(`link set ${node}-${nic} master lan up`);
    }
  }

  /** A command on the machine may take long, so it runs in the background. */
  perform(action: Action): void {
    switch (action.does) {
      case 'unplug':
      case 'mute':
      case 'repair':
        this.#changeCables(action.does, action.nics);
        break;
      case 'manager':
        this.#commands.push(this.#runManager(action.command));
        break;
      case 'restart-daemon':
        this.#start('systemctl restart batond');
        break;
      case 'kill-daemon':
        this.#start('systemctl kill --kill-who=main --signal=KILL batond');
        break;
      case 'reboot':
        this.#commands.push(this.#reboot());
    }
    this.#recordEvent();
  }

  async waitForCommands(): Promise<void> {
    await Promise.all(this.#commands);
  }

  /** Returns the addresses, routes and policy rules that do not mention a virtual IP. */
  async readState(): Promise<Set<string>> {
    const { stdout } = await promisify(execFile)('ip', ['netns', 'exec', this.space.name, 'sh', '-c', LIST_STATE]);
    const lines = stdout
      .split('\n')
      .map((line) => line.replace(VOLATILE, '').replace(METRIC_OF_LEASE, '').replace(/\s+/g, ' ').trim());
    const isOwn = (line: string): boolean =>
      !line.includes('table local') && !ROUTE_TO_GATEWAY.test(line) && !VIRTUAL_IPS.some((it) => line.includes(it));
    return new Set(lines.filter(isOwn));
  }

  /** Flap damping may keep the addresses on the standby for minutes, so an operator ends that. */
  async returnToPrimary(): Promise<void> {
    if (!(await this.#hasOwnAddressOn('eth1'))) return;
    await this.machine.tryAsync('baton link switch --net public --to eth0');
    this.#recordEvent();
  }

  async remove(): Promise<void> {
    await this.#overlay.remove();
    this.space.remove();
  }

  #changeCables(change: 'unplug' | 'mute' | 'repair', nics: readonly Nic[]): void {
    const setting = { unplug: 'down', mute: 'nomaster', repair: 'master lan up' }[change];
    const present = nics.filter((nic) => nicsOf(this.#site).includes(nic));
    const input = present.map((nic) => `link set ${this.node}-${nic} ${setting}\n`).join('');
    spawnSync('ip', ['-n', this.#lan.name, '-batch', '-'], { input });
    for (const nic of present) this.#faulty[change === 'repair' ? 'delete' : 'add'](nic);
  }

  #start(command: string): void {
    this.#commands.push(this.machine.tryAsync(command));
  }

  /** A DHCP client that starts without a working cable backs off, so its node may be silent until it has a lease. */
  async #runManager(command: 'restart' | 'reconfigure' | 'reload'): Promise<void> {
    const { manager, ipv4 } = this.#site;
    const awaitsLease = ipv4 === 'dhcp' && this.#faulty.has('eth0');
    if (awaitsLease) this.#awaitedLeases++;
    await this.machine.tryAsync(MANAGER_COMMANDS[manager][command]);
    if (!awaitsLease) return;
    while (this.#faulty.has('eth0')) await sleep(500);
    const endMs = Date.now() + DHCP_BACK_OFF_MAX_MS;
    while (!(await this.#hasOwnAddressOn('eth0')) && Date.now() < endMs) await sleep(500);
    this.#awaitedLeases--;
    this.#recordEvent();
  }

  async #hasOwnAddressOn(nic: Nic): Promise<boolean> {
    const start = `${nic} inet ${addressesOf(this.node)[0]}/`;
    return [...(await this.readState())].some((line) => line.startsWith(start));
  }

  /** The network namespace outlives the machine, so it is cleared as the kernel's state would be. */
  async #reboot(): Promise<void> {
    this.#isBooting = true;
    await this.machine.end();
    const clear = nicsOf(this.#site).map((nic) => `ip link set ${nic} down; ip address flush ${nic}`);
    this.space.run('sh', '-c', `${clear.join('; ')}; ip rule delete priority 100; nft flush ruleset`);
    await this.machine.boot();
    this.#isBooting = false;
    this.#recordEvent();
  }

  #recordEvent(): void {
    const isStarting = this.#isBooting || this.#awaitedLeases > 0;
    const isConnected = !isStarting && nicsOf(this.#site).some((nic) => !this.#faulty.has(nic));
    this.events.push({ atMs: Date.now(), node: this.node, isConnected });
  }
}
