/** The page's duty on loopback, with a real control socket behind which stands a node of the simulator. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SimulatorLab } from '../../drivers/simulator/lab.js';
import { Control } from '../../src/client/control.js';
import type { JournalLine } from '../../src/client/document.js';
import type { Cluster } from '../../src/config/cluster.js';
import { readKeys, writeNewKey } from '../../src/config/key.js';
import type { WebPage } from '../../src/config/web-page.js';
import type { Charge } from '../../src/companion/duty.js';
import { duty } from '../../src/console/duty.js';
import { inform } from '../../src/console/informant.js';
import { Past } from '../../src/console/past.js';
import { tokenOf } from '../../src/console/token.js';
import { Troubles } from '../../src/console/troubles.js';
import type { Right } from '../../src/console/wire.js';
import { ControlServer } from '../../src/daemon/control-server.js';
import type { Scenario } from '../../src/drill/scenario.js';
import type { OperatorRequest } from '../../src/request.js';
import type { NodeStatus } from '../../src/status.js';

export async function simulated(scenario: Scenario): Promise<SimulatorLab> {
  const lab = new SimulatorLab();
  await lab.build(scenario);
  for (const node of Object.keys(scenario.topology.nodes)) await lab.startDaemon(node);
  lab.begin();
  return lab;
}

export async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

/** 10.77.0.2 becomes 127.77.0.2, so that the companions meet on loopback. */
function onLoopback({ nodes }: Cluster): Cluster['nodes'] {
  return nodes.map((node) => ({
    ...node,
    nets: node.nets.map((net) => ({
      ...net,
      addresses: net.addresses.map((one) => ({ ...one, address: one.address.replace(/^\d+/, '127') })),
    })),
  }));
}

/** The companion of another node, as far as it answers. `adds`: to the simulator's status. */
function otherNode(lab: SimulatorLab, cluster: Cluster, node: string) {
  let ending = new AbortController();
  const other = {
    past: new Past(),
    adds: {} as Partial<NodeStatus>,
    questions: 0,
    stop: (): void => ending.abort(),
    start(): Promise<void> {
      ending = new AbortController();
      const status = async () => (other.questions++, { status: { ...(await lab.status(node))!, ...other.adds } });
      const charge = { cluster, node, control: { status }, signal: ending.signal } as unknown as Charge;
      return inform(charge, other.past, new Troubles(() => undefined));
    },
  };
  return other;
}

/** The simulator stands still meanwhile. Orders are kept in `asked` and not carried out. `file`: the text of the cluster file. */
export async function simulatedPage(
  lab: SimulatorLab,
  node: string,
  page: Partial<WebPage> = {},
  file = '',
  port?: number,
) {
  const folder = mkdtempSync(join(tmpdir(), 'baton-page-'));
  const key = join(folder, 'cluster.key');
  writeNewKey(key);
  const { now } = (await lab.status(node))!;
  const journal = lab
    .journal()
    .filter((line) => line.node === node)
    .map((line): JournalLine => ({
      ...line,
      at: line.at + now - lab.now(),
      time: new Date(Date.now() + line.at - lab.now()).toISOString(),
    }));
  const seen = {
    asked: [] as OperatorRequest[],
    notes: [] as object[],
    alarms: [] as (string | null)[],
    looks: 0,
    hangs: false,
    adds: {} as Partial<NodeStatus>,
  };
  const server = await ControlServer.open(folder, {
    status: async () => {
      seen.looks++;
      while (seen.hangs) await new Promise((resolve) => setTimeout(resolve, 20));
      const lateness = { p99Ms: 0, maxMs: 0 };
      return {
        version: '',
        pid: 0,
        uptimeMs: now,
        lateness,
        shadow: false,
        inputs: 0,
        status: { ...(await lab.status(node))!, ...seen.adds },
      };
    },
    ask: async (request) => ({ ok: seen.asked.push(request) > 0, text: request.ask }),
    listeners: () => undefined,
    note: (note) => void seen.notes.push(note),
    last: () => journal,
    follow: () => () => undefined,
    clusterFile: () => ({ path: 'cluster.yaml', text: file }),
    file: () => Promise.reject(new Error('the page applies no file')),
  });
  const control = await Control.connect(folder);
  const console = { listen: `127.0.0.1:${await freePort()}`, control: true, ...page };
  const simulatedCluster = lab.clusterOf(node);
  const cluster = {
    ...simulatedCluster,
    nodes: onLoopback(simulatedCluster),
    port: port ?? (await freePort()),
    key,
    console,
  };
  const names = cluster.nodes.map(({ name }) => name).filter((name) => name !== node);
  const others = Object.fromEntries(names.map((name) => [name, otherNode(lab, cluster, name)]));
  await Promise.all(Object.values(others).map((other) => other.start()));
  const ending = new AbortController();
  let ended = Promise.resolve();
  await new Promise<void>((resolve) => {
    const alarm = (text: string | null): void => resolve(void seen.alarms.push(text));
    ended = duty({
      cluster,
      node,
      config: '',
      runDir: folder,
      stateDir: folder,
      control,
      alarm,
      signal: ending.signal,
    });
  });
  return {
    seen,
    others,
    key,
    url: `${page.cert === undefined ? 'http' : 'https'}://${console.listen}/`,
    token: (right: Right): string => tokenOf(readKeys(key).at(-1)!, cluster.name, right),
    async close(): Promise<void> {
      seen.hangs = false;
      ending.abort();
      for (const other of Object.values(others)) other.stop();
      await ended;
      control.close();
      await server.close();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

export type SimulatedPage = Awaited<ReturnType<typeof simulatedPage>>;
