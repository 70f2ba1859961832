/**
 * Starts the threads that work for the engine where a call may block: hands always; gate and serial line only if the cluster
 * file asks for them.
 */
import { MessageChannel, type MessagePort, type ResourceLimits, type Worker } from 'node:worker_threads';
import type { GateData, GatePort } from '../../drivers/linux/gate-port.js';
import { FormerGate } from '../../drivers/linux/gate/former.js';
import { Gate } from '../../drivers/linux/gate/gate.js';
import type { HandsData, HandsPort } from '../../drivers/linux/hands-port.js';
import type { SerialData, SerialThreadPort } from '../../drivers/linux/serial-port.js';
import { WorkerPort } from '../../drivers/linux/thread-port.js';
import type { Cluster, ClusterNode } from '../config/cluster.js';
import { floatingTexts } from '../takeover/floating-address.js';
import { hasGate } from '../takeover/floating/gate-order.js';
import { placesOf } from '../takeover/places.js';
import { OBSERVED_SETTINGS } from '../takeover/settings.js';
import { startThread } from './bundled.js';
import type { EngineSettings } from './engine-port.js';
import { heapLimits } from './heap.js';

export interface DriverThreads {
  hands: HandsPort;
  gate?: GatePort;
  serial?: SerialThreadPort;
}

/** `note`: a line for the log. `fail`: a thread has died. */
export function startThreads(
  settings: EngineSettings,
  self: ClusterNode,
  note: (text: string) => void,
  fail: (text: string) => void,
): DriverThreads {
  const { cluster } = settings;
  const limits = heapLimits('driver', cluster, self.name);
  const line = hasGate(cluster) && !settings.shadow ? new MessageChannel() : null;
  const handsAre = handsData(settings, self);
  if (line) handsAre.realServer = { floating: floatingTexts(cluster), gate: line.port1 };
  const ports = line ? [line.port1] : [];
  const threads: DriverThreads = {
    hands: new WorkerPort(start('hands', handsAre, limits, fail, ports)),
  };
  if (!hasGate(cluster) && !settings.shadow) threads.gate = new FormerGate();
  if (line) {
    const gate = (threads.gate = new Gate(gateData(cluster, self)));
    line.port2.on('message', (addresses: string[]) => gate.serveFor(addresses));
  }
  // A shadow leaves the line to whom it belongs.
  if (self.serial !== undefined && !settings.shadow) {
    const data: SerialData = self.serial;
    threads.serial = new WorkerPort(start('serial', data, limits, fail));
  }
  for (const thread of Object.values(threads) as DriverThreads[keyof DriverThreads][]) thread?.onNote?.(note);
  return threads;
}

function gateData(cluster: Cluster, self: ClusterNode): GateData {
  const { renewLateMaxMs } = cluster.timing;
  return { addresses: floatingTexts(cluster), nics: placesOf({ cluster, self }), renewLateMaxMs };
}

/** A cluster file, and this node in it. */
export interface Place {
  cluster: Cluster;
  self: ClusterNode;
}

/**
 * Makes the threads ready for another cluster file, and calls `then`, in which the machine has to take it. The gate learns the new
 * addresses before any can be raised. It may forget the old ones only by a write that the machine orders under the new file.
 */
export function followThreads({ hands, gate }: DriverThreads, before: Place, next: Place, then: () => void): void {
  const [old, data] = [gateData(before.cluster, before.self), gateData(next.cluster, next.self)];
  const finish = (): void => {
    const { cluster, self } = next;
    gate?.post({ kind: 'mind-file', ...data });
    hands.post({ kind: 'watch-file', nics: [...data.nics], peers: peersOf(cluster, self), floating: data.addresses });
    then();
  };
  if (gate === undefined) return finish();
  gate.post({
    kind: 'mind-file',
    ...old,
    addresses: [...old.addresses, ...data.addresses],
    nics: [...old.nics, ...data.nics],
  });
  gate.settle(finish);
}

function handsData(settings: EngineSettings, self: ClusterNode): HandsData {
  const { cluster, runDir, stateDir } = settings;
  return {
    nics: [...placesOf({ cluster, self })],
    peers: peersOf(cluster, self),
    settings: [...OBSERVED_SETTINGS],
    runDir,
    ...(cluster.packages.length > 0 && { stateDir }),
  };
}

/** Addresses of the other nodes, whose neighbour entries a switch copies. */
function peersOf(cluster: Cluster, self: ClusterNode): string[] {
  const others = cluster.nodes.filter((other) => other.name !== self.name);
  return others.flatMap((other) => other.nets.flatMap((net) => net.addresses.map((prefix) => prefix.address)));
}

/** If one of these threads dies, the whole daemon ends: the next start adopts what is there. */
function start(
  name: string,
  workerData: unknown,
  resourceLimits: ResourceLimits,
  fail: (text: string) => void,
  transferList: MessagePort[] = [],
): Worker {
  const worker = startThread(name, { workerData, resourceLimits, transferList });
  worker.on('error', (error: Error) => fail(`the thread ${name} failed: ${error.stack ?? error.message}`));
  return worker;
}
