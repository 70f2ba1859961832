/**
 * Moves a package with `drain` and one without it from alpha to beta, while all kinds of client use both, and returns
 * what the clients saw and what the daemons reported.
 */

import { setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { cableAtNic, planCabling } from '../../drivers/namespaces/wiring.js';
import type { Scenario } from '../../drivers/scenario/scenario.js';
import { Control } from '../../src/client/control.js';
import { packageRoot } from '../../src/config/version.js';
import type { JournalEntry } from '../../src/core/status.js';
import { parseScenario } from '../../src/simulation/load.js';
import { NamespaceProcess } from '../drivers/linux/process.js';
import { waitUntil, type WaitOptions } from '../kit/wait.js';
import {
  configureNode,
  CONTAINER_IPS,
  containerOf,
  guestOf,
  interfaceOf,
  nodeAddresses,
  NODES,
  SET_UPS,
  VIRTUAL_IPS,
  type BondMode,
  type HostSetUp,
  type SetUpName,
} from './set-ups.js';
import type { ClientKind, Outcome, TrafficRequests } from './traffic.js';

/** The host on which the clients of each place run. */
const PLACES = {
  outside: 'outside',
  'on the old node': 'alpha',
  'on the new node': 'beta',
  'behind the old node': guestOf('alpha'),
  'behind the new node': guestOf('beta'),
};
const KINDS: ClientKind[] = ['busy', 'idle', 'endless', 'udp', 'new'];
const ADDRESSES = Object.values(VIRTUAL_IPS).flat();
/** The standby node needs this time to receive the list of connections. */
const BEFORE_MOVE_MS = 1500;
/** The clients go on for this long after the move. It covers the forwarding of a plain move and three tickles. */
const AFTER_MOVE_MS = 4000;
/** After this silence, a UDP flow counts as finished when the drain ends. */
const UDP_SILENCE_MS = 1200;
/** The test ends the drain itself, so that a busy host cannot let the deadline overtake the clients. */
const DRAIN = '5m';
const CLIENT_NICENESS = -10;
const PATIENCE: WaitOptions = { withinMs: 60_000, everyMs: 250 };

export type Place = keyof typeof PLACES;

/** What one client saw of a plain move, and what its twin saw of a drain. */
export interface Cell extends Record<keyof typeof VIRTUAL_IPS, Outcome> {
  place: Place;
  kind: ClientKind;
  family: 'IPv4' | 'IPv6';
}

export interface Measurement {
  cells: Cell[];
  /** The events of both nodes since the move was requested. */
  events: (JournalEntry & { node: string })[];
}

class Traffic extends NamespaceProcess<unknown[], { result: unknown }> {
  constructor(namespace: string) {
    super({ name: namespace }, new URL('dist/test/drain/traffic.js', packageRoot()));
  }

  async call<K extends keyof TrafficRequests>(
    request: K,
    ...args: Parameters<TrafficRequests[K]>
  ): Promise<Awaited<ReturnType<TrafficRequests[K]>>> {
    this.send([request, ...args]);
    return (await this.next(() => true)).result as Awaited<ReturnType<TrafficRequests[K]>>;
  }
}

function scenarioFor(setUp: HostSetUp, bond?: BondMode): Scenario {
  const eachNode = (value: (number: number) => object): object =>
    Object.fromEntries(NODES.map((node, i) => [node, value(i + 1)]));
  const packageWith = (addresses: readonly string[]): object => ({
    nodes: NODES,
    resources: addresses.map((address) => ({ address, net: 'public' })),
  });
  const topology = {
    switches: ['switch'],
    nodes: eachNode(() => ({ eth0: 'switch', ...(bond && { eth1: 'switch' }) })),
    clients: { outside: { switch: 'switch', addresses: nodeAddresses(254) } },
    addressesAtBoot: false,
  };
  const cluster = {
    quorum: 'none',
    timing: 'calm',
    nets: { public: { heartbeat: 'public', targets: ['10.77.0.254'] } },
    nodes: eachNode((number) => ({ public: { primary: interfaceOf(setUp, bond), address: nodeAddresses(number) } })),
    packages: { plain: packageWith(VIRTUAL_IPS.plain), drained: { ...packageWith(VIRTUAL_IPS.drained), drain: DRAIN } },
  };
  return parseScenario(JSON.stringify({ title: 'drain', topology, cluster, steps: [], until: '1s' }), 'drain.yaml');
}

async function buildNetwork(lab: NamespacesLab, setUp: HostSetUp, bond?: BondMode): Promise<void> {
  const scenario = scenarioFor(setUp, bond);
  lab.watchOnly([]);
  await lab.build(scenario);
  const wiring = planCabling(scenario.topology);
  for (const [i, name] of NODES.entries()) {
    const nics = Object.keys(scenario.topology.nodes[name]!);
    const ports = nics.map((nic) => cableAtNic(wiring, { node: name, nic }).port.name);
    await configureNode({ name, number: i + 1, ports, namespaceOf: lab.namespaceOf }, setUp, bond);
  }
}

/** Asks alpha to move both packages to beta, and throws its answer if that fails. */
async function moveBoth(lab: NamespacesLab, options: { dryRun?: true; endDrain?: true } = {}): Promise<void> {
  const answers = await Promise.all(
    Object.keys(VIRTUAL_IPS).map(async (name) => {
      const control = await Control.connect(lab.pathOf('alpha', 'run'));
      return control.ask({ ask: 'package-move', package: name, to: 'beta', ...options }).finally(() => control.close());
    }),
  );
  for (const { ok, text } of answers) if (!ok) throw new Error(`The move has failed: ${text}`);
}

async function runsBoth(lab: NamespacesLab, name: string): Promise<boolean> {
  const packages = (await lab.status(name))?.packages ?? [];
  return packages.filter(({ node, state }) => node === name && state === 'running').length === 2;
}

async function startCluster(lab: NamespacesLab): Promise<void> {
  await Promise.all(NODES.map((node) => lab.startDaemon(node)));
  await waitUntil('alpha runs the packages', () => runsBoth(lab, 'alpha'), PATIENCE);
  await waitUntil(
    'beta is ready',
    () =>
      moveBoth(lab, { dryRun: true }).then(
        () => true,
        () => false,
      ),
    PATIENCE,
  );
}

async function observeMove(lab: NamespacesLab, servers: Traffic[], clients: Traffic[]): Promise<Measurement> {
  const beforeMove = KINDS.filter((kind) => kind !== 'new');
  await Promise.all(clients.map((client) => client.call('start', beforeMove, ADDRESSES)));
  await sleep(BEFORE_MOVE_MS);
  lab.begin();
  // The answer comes only after the move has been verified, and new clients must not wait that long.
  const moved = moveBoth(lab);
  await Promise.race([moved, waitUntil('beta runs the packages', () => runsBoth(lab, 'beta'), PATIENCE)]);
  await Promise.all(clients.map((client) => client.call('start', ['new'], ADDRESSES)));
  await sleep(AFTER_MOVE_MS);
  await Promise.all(clients.map((client) => client.call('finish')));
  await Promise.all(servers.map((server) => server.call('answerIdleClients')));
  const finite = KINDS.filter((kind) => kind !== 'endless');
  const early = await Promise.all(clients.map((client) => client.call('collect', finite)));
  await sleep(UDP_SILENCE_MS);
  await moved;
  await moveBoth(lab, { endDrain: true });
  await waitUntil(
    'the drain has ended',
    async () => {
      return (await lab.status('beta'))?.packages.every(({ drain }) => drain === undefined) ?? false;
    },
    PATIENCE,
  );
  const late = await Promise.all(clients.map((client) => client.call('collect', ['endless'])));
  await waitUntil(
    'alpha has released the addresses',
    async () => {
      return !JSON.stringify(await lab.kernelState('alpha')).includes(VIRTUAL_IPS.drained[0]);
    },
    PATIENCE,
  );
  const cells = (Object.keys(PLACES) as Place[]).flatMap((place, i) =>
    KINDS.flatMap((kind) =>
      (['IPv4', 'IPv6'] as const).map((family, f): Cell => {
        const seen = (address: string): Outcome => ({ ...early[i], ...late[i] })[`${kind} ${address}`]!;
        return { place, kind, family, plain: seen(VIRTUAL_IPS.plain[f]!), drained: seen(VIRTUAL_IPS.drained[f]!) };
      }),
    ),
  );
  return { cells, events: lab.journal().filter(({ at }) => at >= 0) };
}

/** Builds a lab with this set-up, measures one move in it, and removes it. With `bond`, each node has two NICs. */
export async function measureMove(name: SetUpName, bond?: BondMode): Promise<Measurement> {
  const setUp: HostSetUp = SET_UPS[name];
  const lab = new NamespacesLab();
  const processes = new Map<string, Traffic>();
  const trafficOn = (host: string): Traffic =>
    processes.get(host) ?? processes.set(host, new Traffic(lab.namespaceOf(host))).get(host)!;
  try {
    await buildNetwork(lab, setUp, bond);
    const clients = Object.values(PLACES).map(trafficOn);
    const servers = NODES.map((node) => trafficOn(setUp.hasContainer ? containerOf(node) : node));
    const served = setUp.hasContainer ? [...CONTAINER_IPS] : ADDRESSES;
    await Promise.all(servers.map((server) => server.call('serve', served)));
    await startCluster(lab);
    // On a busy host, a client that waits for the processor would otherwise look stuck.
    // Real-time priority would let its garbage collector spin while it waits for a helper thread, and stall the daemons.
    for (const { pid } of processes.values()) setPriority(pid, CLIENT_NICENESS);
    return await observeMove(lab, servers, clients);
  } catch (cause) {
    const events = lab.journal().map((entry) => JSON.stringify(entry));
    throw new Error([String(cause), ...events].join('\n'), { cause });
  } finally {
    await Promise.all([...processes.values()].map((each) => each.end()));
    await lab.destroy();
  }
}
