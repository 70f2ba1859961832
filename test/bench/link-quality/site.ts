/**
 * Builds the network of the `link-quality` benchmark, in which alpha serves one TCP stream over a link of 100 Mbit/s.
 *
 *   client, router (the ping target) ── left ═══ right
 */

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { NamespacesLab } from '../../../drivers/namespaces/lab.js';
import { runIpBatch, runOrThrow } from '../../../drivers/namespaces/shell.js';
import { planCabling } from '../../../drivers/namespaces/wiring.js';
import { parseFault, scenarioSchema, type Scenario } from '../../../drivers/scenario/scenario.js';
import { GATEWAY } from '../network.js';
import { VIRTUAL_IP } from '../outage-site.js';
import { activeLabs } from '../outage.js';

export interface SiteLayout {
  nodes: readonly string[];
  /** The switch of every node's eth0. */
  primaries: string;
  /** The switch of every node's eth1, if there is one. */
  standbys?: string;
}

const TRAFFIC = fileURLToPath(new URL('traffic.js', import.meta.url));
const SHAPER = ['root', 'tbf', 'rate', '100mbit', 'burst', '32k', 'latency', '20ms'];
const FLOOD_MEGABITS = 105;
/** The stream ends by itself after this time, even if the benchmark is killed. */
const STREAM_MAX_S = 400;

function networkOf({ nodes, primaries, standbys }: SiteLayout): Scenario {
  const each = (of: (n: number) => object): object => Object.fromEntries(nodes.map((name, i) => [name, of(i + 1)]));
  const parsed = scenarioSchema.parse({
    title: 'bench: link-quality',
    topology: {
      switches: ['left', 'right'],
      trunks: ['left-right'],
      nodes: each(() => ({ eth0: primaries, ...(standbys && { eth1: standbys }) })),
      clients: {
        client: { switch: 'left', addresses: ['10.77.0.50/24'] },
        router: { switch: 'left', addresses: [`${GATEWAY}/24`] },
      },
    },
    cluster: {
      nets: { public: { heartbeat: 'public', targets: [GATEWAY] } },
      nodes: each((n) => ({
        public: { primary: 'eth0', ...(standbys && { standby: ['eth1'] }), address: `10.77.0.${n}/24` },
      })),
      ...(nodes.length === 2 && { quorum: 'none' }),
      packages: { web: { nodes, resources: [{ address: VIRTUAL_IP, net: 'public' }] } },
    },
    steps: [],
    until: '1s',
  });
  return { ...parsed, name: 'link-quality' };
}

export class QualitySite {
  readonly lab = new NamespacesLab();
  readonly nodes: readonly string[];
  readonly #network: Scenario;
  readonly #traffic: 'in' | 'out';
  readonly #programs: ChildProcess[] = [];
  #client: ChildProcess | null = null;
  #receivedBytes = 0;

  constructor(layout: SiteLayout, traffic: 'in' | 'out') {
    this.nodes = layout.nodes;
    this.#network = networkOf(layout);
    this.#traffic = traffic;
  }

  /** The payload that the TCP stream has delivered so far. */
  get receivedBytes(): number {
    return this.#receivedBytes;
  }

  get isConnected(): boolean {
    return this.#client?.exitCode === null;
  }

  async build(): Promise<void> {
    activeLabs.add(this);
    await this.lab.build(this.#network);
    for (const { owner, nic, port } of planCabling(this.#network.topology).cables) {
      // Otherwise a lossy cable would drop whole batches of segments instead of single frames.
      await runIpBatch(this.lab.namespaceOf(owner), [`link set ${nic} gso_max_segs 1`]);
      if (!this.nodes.includes(owner)) continue;
      await this.#shape(owner, nic);
      await this.#shape(port.switch, port.name);
    }
    const how = this.#traffic === 'out' ? 'send' : 'receive';
    await Promise.all(this.nodes.map((node) => once(this.#run(node, 'listen', '0.0.0.0', how).stdout!, 'data')));
  }

  /** Opens the client's connection, in place of any earlier one. */
  connect(): void {
    this.#client?.kill();
    this.#client = this.#run('client', 'connect', VIRTUAL_IP, this.#traffic === 'out' ? 'receive' : 'send');
  }

  inject(fault: string): Promise<void> {
    return this.lab.injectFault(parseFault(fault));
  }

  /** Sends alpha more than its link can carry, so that the queue of its switch port overflows. */
  async flood(forS: number): Promise<void> {
    const [code] = (await once(this.#run('client', 'flood', VIRTUAL_IP, FLOOD_MEGABITS, forS), 'exit')) as [number];
    if (code !== 0) throw new Error('the flood ended early');
    const statistics = await runOrThrow('tc', ['-n', this.lab.namespaceOf('left'), '-s', 'qdisc']);
    if (!/dropped [1-9]/.test(statistics)) throw new Error('the flood did not overflow the queue');
  }

  /** Returns the throughput of the stream in Mbit/s over the given time, or until the given work has finished. */
  async measureThroughput(during: number | (() => Promise<unknown>)): Promise<number> {
    const [fromMs, fromBytes] = [performance.now(), this.#receivedBytes];
    await (typeof during === 'number' ? sleep(during) : during());
    return (8 * (this.#receivedBytes - fromBytes)) / 1000 / (performance.now() - fromMs);
  }

  async destroy(): Promise<void> {
    for (const program of this.#programs) program.kill();
    await this.lab.destroy();
    activeLabs.delete(this);
  }

  async #shape(host: string, nic: string): Promise<void> {
    await runOrThrow('tc', ['-n', this.lab.namespaceOf(host), 'qdisc', 'add', 'dev', nic, ...SHAPER]);
  }

  #run(host: string, role: string, address: string, how: string | number, forS = STREAM_MAX_S): ChildProcess {
    const command = [process.execPath, TRAFFIC, role, address, String(how), String(forS)];
    const program = spawn('ip', ['netns', 'exec', this.lab.namespaceOf(host), ...command], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    createInterface(program.stdout).on('line', (line) => (this.#receivedBytes += Number(line)));
    this.#programs.push(program);
    return program;
  }
}
