/** The servers of the gateway recipe: fresh Debian 12 systems on this host's kernel, or in a guest on Debian's own. */

import { execFileSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runIpBatch } from '../../../drivers/namespaces/shell.js';
import { DebianMachine } from '../../deb/machine.js';
import { debianRoot } from '../../deb/root.js';
import { Namespace } from '../../drivers/linux/inside.js';
import { waitUntil } from '../../kit/wait.js';
import type { Image } from '../../vm/image.js';
import { fetchGuestKernel } from '../../vm/kernel.js';
import { measureCounterKhz } from '../../vm/recipe/counter.js';
import { batonDisk, hostFiles, rootDisk, writeBatonFiles, writeInitramfs } from '../../vm/recipe/disks.js';
import { Container, Guest, type LabHost } from '../../vm/recipe/host.js';
import { guestNicMac, VmNetwork } from '../../vm/segment.js';

/** The networks of eth0, eth1 and eth2. */
export const NETS = ['lan', 'wan', 'sync'] as const;
export type NetName = (typeof NETS)[number];

export interface ServerOptions {
  name: string;
  /** The last digit of the server's addresses. */
  number: number;
  hasWanAddress: boolean;
  /** The namespace that has a bridge for each network. */
  switches: Namespace;
  folder: string;
}

/** The servers cannot reach a mirror, so apt's lists and cache must hold what they install. */
const CACHE_PACKAGES = [
  '--skip=cleanup/apt/lists,cleanup/apt/cache',
  '--customize-hook=APT_CONFIG="$MMDEBSTRAP_APT_CONFIG" apt-get install -y --download-only --install-recommends nftables conntrackd netbase radvd keepalived openvpn',
];
const serverRoot = (): string => debianRoot('bookworm', ['ifupdown', 'udev', 'kmod', 'procps'], CACHE_PACKAGES);

function interfacesFile({ number, hasWanAddress }: ServerOptions): string {
  const wan = [
    `iface eth1 inet static\n address 203.0.113.${number}/24\n gateway 203.0.113.254`,
    `iface eth1 inet6 static\n address 2001:db8::${number}/64\n gateway fe80::1\n dad-attempts 0`,
  ];
  return [
    'auto eth0 eth1 eth2',
    `iface eth0 inet static\n address 10.77.0.${number}/24`,
    `iface eth0 inet6 static\n address 2001:db8:77::${number}/64\n dad-attempts 0`,
    ...(hasWanAddress ? wan : ['iface eth1 inet manual']),
    `iface eth2 inet static\n address 10.78.0.${number}/24\n`,
  ].join('\n');
}

function serverFiles(options: ServerOptions): Image {
  const files = hostFiles({ name: options.name, address: '', masked: [] }, { alpha: '10.77.0.1' });
  files.entries.delete('etc/systemd/system/ssh.service');
  files.link('etc/systemd/system/lab-network.service', '/dev/null');
  files.text('etc/network/interfaces', interfacesFile(options));
  files.text('etc/apt/apt.conf.d/assume-yes', 'APT::Get::Assume-Yes "true";\n');
  return files;
}

export abstract class GatewayServer {
  abstract readonly host: LabHost;

  constructor(protected readonly options: ServerOptions) {}

  abstract powerOn(): Promise<void>;
  abstract powerOff(): Promise<void>;
  /** Runs `systemctl reboot`, and waits until the server has shut down. It stays off. */
  abstract shutDown(): Promise<void>;
  abstract setCarrier(net: NetName, isUp: boolean): Promise<unknown>;

  /** Makes the switch port drop all frames while it keeps its carrier. */
  setSilent(net: NetName, isSilent: boolean): void {
    this.options.switches.ip(`link set c${this.port(net)} ${isSilent ? 'nomaster' : `master ${net}`}`);
  }

  mac(net: NetName): string {
    return guestNicMac(this.port(net));
  }

  protected port(net: NetName): number {
    return this.options.number * NETS.length + NETS.indexOf(net);
  }
}

export class ContainerServer extends GatewayServer {
  readonly host: Container;
  #space: Namespace | null = null;

  constructor(options: ServerOptions) {
    super(options);
    const { name } = options;
    const [folder, shared] = [join(options.folder, name), join(options.folder, 'baton')];
    if (!existsSync(shared)) writeBatonFiles(shared, []);
    const base = serverRoot();
    this.host = new Container(new DebianMachine({ name, base, folder, shared, namespace: this.#connect().name }));
    const files = serverFiles(options);
    files.link('usr/local/bin/node', '/srv/shared/node');
    files.writeTo(join(folder, 'upper'));
  }

  /** Each boot gets a new namespace, because addresses, rules and tracked connections must not outlive a reboot. */
  #connect(): Namespace {
    const { name, switches } = this.options;
    const space = (this.#space = new Namespace('gateway', name));
    for (const [i, net] of NETS.entries()) {
      const peer = `peer name eth${i} address ${this.mac(net)} netns ${space.name}`;
      switches.ip(`link add c${this.port(net)} group ${this.options.number} master ${net} up type veth ${peer}`);
    }
    return space;
  }

  async powerOn(): Promise<void> {
    if (this.#space === null) this.#connect();
    await this.host.machine.boot();
  }

  async powerOff(): Promise<void> {
    if (this.#space === null) return;
    // The processes stop first, so that none can report the loss of one link over another.
    if (this.host.machine.isOn) writeFileSync(`${this.host.machine.controlGroup}/cgroup.kill`, '1');
    this.options.switches.ip(`link delete group ${this.options.number}`);
    await this.host.machine.end();
    this.#space.remove();
    this.#space = null;
  }

  async shutDown(): Promise<void> {
    await this.host.try('systemctl reboot');
    await waitUntil(`${this.host.name} has shut down`, () => !this.host.machine.isOn);
    await this.powerOff();
  }

  setCarrier(net: NetName, isUp: boolean): Promise<unknown> {
    return runIpBatch(this.options.switches.name, [`link set c${this.port(net)} ${isUp ? 'up' : 'down'}`]);
  }
}

export class GuestServer extends GatewayServer {
  readonly host: Guest;

  constructor(options: ServerOptions) {
    super(options);
    const { name, folder, switches } = options;
    const kernel = fetchGuestKernel('6.1');
    const [image, disk, shared] = [join(folder, `${name}.cpio`), join(folder, `${name}.img`), join(folder, 'guest')];
    const files = serverFiles(options);
    // On a busy host, a move can keep the emulated processor occupied for longer than systemd's watchdog allows.
    files.text('etc/systemd/system/batond.service.d/lab.conf', '[Service]\nWatchdogSec=0\nTimeoutSec=300\n');
    writeInitramfs(image, kernel, files);
    execFileSync('cp', ['--sparse=always', rootDisk(serverRoot(), kernel), disk]);
    for (const net of NETS) {
      switches.ip(`tuntap add c${this.port(net)} mode tap`);
      switches.ip(`link set c${this.port(net)} master ${net} up`);
    }
    this.host = new Guest({
      kernel,
      image,
      folder,
      name,
      memoryMb: 768,
      counterKhz: measureCounterKhz(folder),
      namespace: switches.name,
      cards: VmNetwork.cards(NETS.length, this.port('lan')),
      disks: [disk, batonDisk(shared)],
    });
  }

  powerOn(): Promise<void> {
    return this.host.powerOn();
  }

  powerOff(): Promise<void> {
    return this.host.powerOff();
  }

  shutDown(): Promise<void> {
    return this.host.shutDown();
  }

  setCarrier(net: NetName, isUp: boolean): Promise<unknown> {
    return this.host.setCarrier(this.port(net), isUp);
  }
}
