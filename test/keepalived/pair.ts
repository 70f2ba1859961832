/**
 * Runs a pair of nodes in network namespaces, either with keepalived or with the configuration that `baton import` makes
 * from the same files. Both kinds of pair take the same faults and are observed in the same way.
 */

import { existsSync, readFileSync } from 'node:fs';
import { copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { DaemonProcess } from '../../drivers/namespaces/daemon-process.js';
import { LabKeyFiles } from '../../drivers/namespaces/keys.js';
import {
  labCommandDirectory,
  labDirectory,
  labNamespaces,
  nextLabNamePrefix,
  removeNamespace,
} from '../../drivers/namespaces/names.js';
import { bootNode, powerOffNode } from '../../drivers/namespaces/power.js';
import { BackgroundProcess, runOrThrow, runUnchecked } from '../../drivers/namespaces/shell.js';
import { buildTopology } from '../../drivers/namespaces/topology.js';
import { setSwitchPorts, type LabNetwork } from '../../drivers/namespaces/wire-faults.js';
import { cableAtNic, planCabling } from '../../drivers/namespaces/wiring.js';
import { parseScenario } from '../../src/simulation/load.js';

export const NODES = ['alpha', 'beta'] as const;
export type NodeName = (typeof NODES)[number];

export type Action =
  | `${'start' | 'stop' | 'power-off' | 'power-on'} ${NodeName}`
  | `${'cut' | 'reconnect'} ${NodeName} ${'eth0' | 'eth1' | 'eth2'}`
  /** The last word names a track script. */
  | `${'fail' | 'recover'} ${NodeName} ${string}`;

/**
 * Returns the cluster file before the import, with heartbeats on every network as `baton discover` writes it. It never
 * mentions eth2, which exists only to be tracked.
 */
function clusterBeforeImport(hasInnerNetwork: boolean): object {
  const netsOf = (host: number): object => ({
    public: { primary: 'eth0', address: `10.77.0.${host}/24` },
    ...(hasInnerNetwork && { inner: { primary: 'eth1', address: `10.78.0.${host}/24` } }),
  });
  return {
    nets: {
      public: { heartbeat: 'public', targets: ['10.77.0.254'] },
      ...(hasInnerNetwork && { inner: { heartbeat: 'private', targets: ['10.78.0.254'] } }),
    },
    nodes: { alpha: netsOf(1), beta: netsOf(2) },
  };
}

const NICS = { eth0: 'front', eth1: 'back', eth2: 'uplink' };
const SCENARIO = parseScenario(
  stringify({
    title: 'keepalived comparison',
    topology: {
      switches: Object.values(NICS),
      nodes: { alpha: { ...NICS }, beta: { ...NICS } },
      clients: {
        client: { switch: 'front', addresses: ['10.77.0.254/24'] },
        server: { switch: 'back', addresses: ['10.78.0.254/24'] },
      },
    },
    cluster: clusterBeforeImport(true),
    steps: [],
    until: '1s',
  }),
  'comparison.yaml',
);

/** The scripts are the same on both nodes, and recognize their node by its MAC address. */
const SCRIPTS = {
  notify: 'echo "$*" >> "${0%/*}/$mac.notified"',
  track: '! test -e "${0%/*}/$mac.$1.fails"',
};

export class Pair {
  readonly software: 'keepalived' | 'baton';
  /** What `baton import` printed, and the cluster file that it wrote. */
  imported = { output: '', text: '' };
  readonly #prefix = nextLabNamePrefix();
  readonly #scripts = labCommandDirectory(this.#prefix);
  readonly #network: LabNetwork = {
    wiring: planCabling(SCENARIO.topology, []),
    held: new Map(),
    namespaceOf: (name) => `${this.#prefix}-${name}`,
    signal: new AbortController().signal,
    onFailure: () => undefined,
  };
  readonly #batond = new Map(NODES.map((node) => [node, this.#createBatond(node)]));
  readonly #keepalived = new Map<NodeName, BackgroundProcess>();
  readonly #poweredOff = new Set<NodeName>();

  constructor(software: Pair['software']) {
    this.software = software;
  }

  /** Builds the network and installs the files, in which `SCRIPTS` stands for the directory of `notify` and `track`. */
  async build(keepalivedConf: (node: NodeName) => string): Promise<void> {
    await mkdir(this.#scripts);
    for (const [name, line] of Object.entries(SCRIPTS)) {
      const text = `#!/bin/sh\nread -r mac < /sys/class/net/eth0/address\n${line}\n`;
      await writeFile(join(this.#scripts, name), text, { mode: 0o755 });
    }
    for (const node of NODES) {
      await mkdir(this.#pathOf(node), { recursive: true, mode: 0o700 });
      await writeFile(this.#pathOf(node, 'keepalived.conf'), keepalivedConf(node).replaceAll('SCRIPTS', this.#scripts));
    }
    await buildTopology(SCENARIO, this.#network.wiring, this.#network.namespaceOf);
    if (this.software === 'baton') await this.#import(keepalivedConf('alpha').includes('eth1'));
  }

  async #import(hasInnerNetwork: boolean): Promise<void> {
    const key = await new LabKeyFiles(labDirectory(this.#prefix)).install('alpha', false);
    const file = this.#pathOf('alpha', 'cluster.yaml');
    await writeFile(file, stringify({ cluster: 'pair', key, ...clusterBeforeImport(hasInnerNetwork) }));
    const sources = NODES.map((node) => `${node}=${this.#pathOf(node, 'keepalived.conf')}`);
    const words = ['import', ...sources, '--node', 'alpha', '--write'];
    const { code, stdout, stderr } = await this.#batond.get('alpha')!.runCommand(words);
    if (code !== 0) throw new Error(`baton import exited with ${code}: ${stdout}${stderr}`);
    this.imported = { output: stdout + stderr, text: await readFile(file, 'utf8') };
    await copyFile(file, this.#pathOf('beta', 'cluster.yaml'));
  }

  async perform(action: Action): Promise<void> {
    const [verb, node, name] = action.split(' ') as [string, NodeName, string];
    const network = this.#network;
    switch (verb) {
      case 'start':
        return this.#start(node);
      case 'stop':
        return this.#end(node, 'SIGTERM');
      case 'power-off':
        await powerOffNode(network, node);
        this.#poweredOff.add(node);
        return this.#end(node, 'SIGKILL');
      case 'power-on':
        await bootNode(network, node, SCENARIO);
        await this.#batond.get(node)!.emptyRunDirectory();
        this.#poweredOff.delete(node);
        return this.#start(node);
      case 'cut':
      case 'reconnect':
        return setSwitchPorts(
          network,
          [cableAtNic(network.wiring, { node, nic: name }).port],
          verb === 'cut' ? 'down' : 'up',
        );
      case 'fail':
        return writeFile(this.#scriptFile(node, `${name}.fails`), '');
      default:
        return rm(this.#scriptFile(node, `${name}.fails`));
    }
  }

  async #start(node: NodeName): Promise<void> {
    if (this.software === 'baton') return this.#batond.get(node)!.start();
    await mkdir(this.#pathOf(node, 'run'), { recursive: true });
    const words = [
      ...['--dont-fork', '--log-console', '--no-syslog', '--vrrp', '--use-file', this.#pathOf(node, 'keepalived.conf')],
      ...['--pid', this.#pathOf(node, 'run/pid'), '--vrrp_pid', this.#pathOf(node, 'run/vrrp_pid')],
    ];
    const namespace = this.#network.namespaceOf(node);
    this.#keepalived.set(node, new BackgroundProcess('ip', ['netns', 'exec', namespace, 'keepalived', ...words]));
  }

  async #end(node: NodeName, signal: NodeJS.Signals): Promise<void> {
    await this.#batond.get(node)!.end(signal);
    const keepalived = this.#keepalived.get(node);
    // Like systemd, signal only the main process, so that the notify scripts can finish.
    if (keepalived?.isRunning && signal === 'SIGTERM') process.kill(keepalived.pid!, signal);
    await keepalived?.ended;
  }

  /** Returns the node's virtual IPs as text, such as `10.77.0.100/24 eth0:1`. The second word is the address label. */
  async virtualIps(node: NodeName): Promise<string[]> {
    if (this.#poweredOff.has(node)) return [];
    const text = await runOrThrow('ip', ['-n', this.#network.namespaceOf(node), '-4', '-o', 'address']);
    const found = text.matchAll(/inet (10\.7[78]\.0\.1\d\d\/\d+) .* (\S+)\\/g);
    return [...found].map(([, address, label]) => `${address} ${label}`).sort();
  }

  /** Returns the arguments of each call of the notify script on the node, in order. */
  notifications(node: NodeName): string[] {
    const file = this.#scriptFile(node, 'notified');
    return existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : [];
  }

  /** Returns whether another host on the address's network gets an answer to a ping. */
  async answers(address: string): Promise<boolean> {
    const namespace = this.#network.namespaceOf(address.startsWith('10.77.') ? 'client' : 'server');
    return (await runUnchecked('ip', ['netns', 'exec', namespace, 'ping', '-c', '1', '-w', '5', address])).code === 0;
  }

  log(node: NodeName): string {
    return this.#keepalived.get(node)?.stderrTail ?? this.#batond.get(node)!.log();
  }

  async destroy(): Promise<void> {
    for (const namespace of await labNamespaces(this.#prefix)) await removeNamespace(namespace);
    for (const node of NODES) await this.#end(node, 'SIGKILL');
    for (const folder of [labDirectory(this.#prefix), this.#scripts]) {
      await rm(folder, { recursive: true, force: true });
    }
  }

  #createBatond(node: NodeName): DaemonProcess {
    const namespace = this.#network.namespaceOf(node);
    return new DaemonProcess({
      node,
      namespace,
      folder: this.#pathOf(node),
      config: this.#pathOf(node, 'cluster.yaml'),
    });
  }

  #pathOf(node: NodeName, name = ''): string {
    return join(labDirectory(this.#prefix), node, name);
  }

  #scriptFile(node: NodeName, suffix: string): string {
    return join(this.#scripts, `${cableAtNic(this.#network.wiring, { node, nic: 'eth0' }).mac}.${suffix}`);
  }
}
