/**
 * The threads that work for the engine where a call may block. The hands run already, and are told what to watch. Gate and serial line are
 * started here, if the cluster file asks for them.
 */
import { MessageChannel, type MessagePort } from 'node:worker_threads';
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
import { heapLimits, nicsOf } from './heap.js';

export interface DriverThreads {
  hands: HandsPort;
  gate?: GatePort;
  serial?: SerialThreadPort;
}

/** `note`: a line for the log. `fail`: the thread of the serial line has died, and the daemon has to end. */
export function startThreads(
  settings: EngineSettings,
  self: ClusterNode,
  hands: MessagePort,
  note: (text: string) => void,
  fail: (text: string) => void,
): DriverThreads {
  const { cluster } = settings;
  const line = hasGate(cluster) && !settings.shadow ? new MessageChannel() : null;
  const handsAre = handsData(settings, self);
  if (line) handsAre.realServer = { floating: floatingTexts(cluster), gate: line.port1 };
  hands.postMessage(handsAre, line ? [line.port1] : []);
  const threads: DriverThreads = { hands: new WorkerPort(hands) };
  if (!hasGate(cluster) && !settings.shadow) threads.gate = new FormerGate();
  if (line) {
    const gate = (threads.gate = new Gate(gateData(cluster, self)));
    line.port2.on('message', (addresses: string[]) => gate.serveFor(addresses));
  }
  // A shadow leaves the line to whom it belongs.
  if (self.serial !== undefined && !settings.shadow) {
    const workerData: SerialData = self.serial;
    const resourceLimits = heapLimits('driver', nicsOf(cluster, self.name));
    const worker = startThread('serial', { workerData, resourceLimits });
    worker.on('error', (error: Error) => fail(`the thread serial failed: ${error.stack ?? error.message}`));
    threads.serial = new WorkerPort(worker);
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
