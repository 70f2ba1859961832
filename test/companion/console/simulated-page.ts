/**
 * Starts a simulated cluster. This file runs the web console service on loopback, with a real control socket backed by
 * a simulated node.
 */

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Cluster } from '../../../src/base/cluster.js';
import type { WebConsoleConfig } from '../../../src/base/model/web-console.js';
import { Control } from '../../../src/client/control.js';
import { ConsoleErrorAlarmAggregator } from '../../../src/companion/console/combined-alarm.js';
import { EventHistory } from '../../../src/companion/console/event-history.js';
import { servePeerRequests } from '../../../src/companion/console/peer-server.js';
import type { AccessLevel } from '../../../src/companion/console/protocol.js';
import { runCompanionService } from '../../../src/companion/console/service.js';
import type { ConsoleSnapshot } from '../../../src/companion/console/snapshot.js';
import { deriveConsoleToken } from '../../../src/companion/console/token.js';
import { networkSnapshot } from '../../../src/companion/console/wiring.js';
import type { CompanionContext } from '../../../src/companion/service.js';
import { readClusterKeys, writeNewKeyFile } from '../../../src/config/key.js';
import type { JournalLine } from '../../../src/core/reporting/daemon-status.js';
import type { OperatorRequest } from '../../../src/core/request.js';
import type { JournalEntry, NodeStatus } from '../../../src/core/status.js';
import { ControlServer } from '../../../src/daemon/control/control-server.js';
import { LinkHistoryLog } from '../../../src/daemon/link-history/history-log.js';
import { belongsInUptimeLog, UPTIME_FILE_NAME, UPTIME_LOG_FORMAT } from '../../../src/uptime/uptime-file.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';

/** Returns what the console draws from this status, without the details of other nodes. */
export function snapshotOf(cluster: Cluster, status: NodeStatus): ConsoleSnapshot {
  const daemon = {
    version: '',
    pid: 0,
    uptimeMs: 0,
    lateness: { p99Ms: 0, maxMs: 0 },
    shadow: false,
    inputs: 0,
    status,
  };
  return {
    ...networkSnapshot(cluster, daemon),
    cluster,
    daemon,
    wallMs: 0,
    accounts: new Map(),
    periods: new Map(),
    failover: null,
  };
}

/** A console opens its port long after it was chosen. Until then, the kernel may offer that port to a concurrent test. */
const chosenPorts = new Set<number>();

export async function freePort(host = '127.0.0.1'): Promise<number> {
  const server = createServer().listen(0, host);
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  if (chosenPorts.has(port)) return freePort(host);
  chosenPorts.add(port);
  return port;
}

/** Maps addresses such as 10.77.0.2 to 127.77.0.2, so that the companion processes can connect over loopback. */
function onLoopback({ nodes }: Cluster): Cluster['nodes'] {
  return nodes.map((node) => ({
    ...node,
    nets: node.nets.map((net) => ({
      ...net,
      addresses: net.addresses.map((one) => ({ ...one, address: one.address.replace(/^\d+/, '127') })),
    })),
  }));
}

/**
 * Creates the part of another node's companion process that answers requests. `adds` holds overrides for the
 * simulator's status.
 */
function otherNode(lab: SimulatorLab, cluster: Cluster, node: string) {
  let ending = new AbortController();
  const other = {
    past: new EventHistory(),
    adds: {} as Partial<NodeStatus>,
    questions: 0,
    stop: (): void => ending.abort(),
    start(): Promise<void> {
      ending = new AbortController();
      const status = async () => (other.questions++, { status: { ...(await lab.status(node))!, ...other.adds } });
      const charge = { cluster, node, control: { status }, signal: ending.signal } as unknown as CompanionContext;
      return servePeerRequests(charge, other.past, new ConsoleErrorAlarmAggregator(() => undefined));
    },
  };
  return other;
}

/**
 * Starts the web console of a node while the simulator is paused. Commands are recorded in `asked` but not executed.
 * `file` is the text of the configuration file.
 */
export async function startSimulatedConsole(
  lab: SimulatorLab,
  node: string,
  page: Partial<WebConsoleConfig> = {},
  file = '',
  port?: number,
) {
  const folder = createTempDirectory('page');
  const key = join(folder, 'cluster.key');
  writeNewKeyFile(key);
  const { now } = (await lab.status(node))!;
  const offsetMs = now - lab.now();
  const readJournal = (): JournalLine[] =>
    lab
      .journal()
      .filter((line) => line.node === node)
      .map((line) => ({
        ...line,
        at: line.at + offsetMs,
        time: new Date(Date.now() + line.at - lab.now()).toISOString(),
      }));
  const journal = readJournal();
  const followers = new Set<(line: JournalLine) => void>();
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
    ask: async (request) => {
      seen.asked.push(request);
      return { ok: true, text: request.ask };
    },
    listeners: () => undefined,
    note: (note) => void seen.notes.push(note),
    last: () => journal,
    follow: (onLine) => {
      followers.add(onLine);
      return () => void followers.delete(onLine);
    },
    linkHistory: (query) => new LinkHistoryLog(folder).read(query),
    clusterFile: () => ({ path: 'cluster.yaml', text: file }),
    file: () => Promise.reject(new Error('the page applies no file')),
  });
  const control = await Control.connect(folder);
  const requesters: (string | undefined)[] = [];
  const ask = control.ask.bind(control);
  control.ask = (request) => (requesters.push(control.onBehalfOf), ask(request));
  const console = { listen: `127.0.0.1:${await freePort()}`, control: true, ...page };
  const simulatedCluster = lab.clusterOf(node);
  const nodes = onLoopback(simulatedCluster);
  const cluster = {
    ...simulatedCluster,
    nodes,
    // A port that is free on 127.0.0.1 may be in use on the nodes' addresses, and the peers would wait for it forever.
    port: port ?? (await freePort(nodes[0]!.nets[0]?.addresses.find(({ family }) => family === 4)?.address)),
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
    ended = runCompanionService({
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
    requesters,
    others,
    cluster,
    key,
    url: `${page.cert === undefined ? 'http' : 'https'}://${console.listen}/`,
    token: (right: AccessLevel): string => deriveConsoleToken(readClusterKeys(key).at(-1)!, cluster.name, right),
    /**
     * Sends the console the simulator's new events, and `others`, which only a real batond would have recorded. It also writes
     * the uptime log, which the console reads only once while the simulator is paused.
     */
    sendNewEvents(others: readonly JournalEntry[]): void {
      const fresh = readJournal().slice(journal.length);
      journal.push(...fresh);
      const timeOf = (at: number): string => new Date(Date.now() + at - offsetMs - lab.now()).toISOString();
      const added = others.map((entry) => ({ ...entry, node, time: timeOf(entry.at) }));
      const inOrder = (lines: JournalLine[]): JournalLine[] => lines.toSorted((a, b) => a.at - b.at);
      for (const line of inOrder([...fresh, ...added])) for (const onLine of followers) onLine(line);
      const logged = inOrder([...readJournal(), ...added]).filter(belongsInUptimeLog);
      const text = logged.map((line) => `${JSON.stringify({ format: UPTIME_LOG_FORMAT, ...line })}\n`).join('');
      writeFileSync(join(folder, UPTIME_FILE_NAME), text);
    },
    async close(): Promise<void> {
      seen.hangs = false;
      ending.abort();
      for (const other of Object.values(others)) other.stop();
      await ended;
      control.close();
      await server.close();
      removeDirectory(folder);
    },
  };
}

export type SimulatedConsole = Awaited<ReturnType<typeof startSimulatedConsole>>;
