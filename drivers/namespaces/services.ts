/**
 * Runs the services that the packages' health checks probe in a scenario run: one HTTP server per port and node. It also
 * runs the clients that use them.
 */

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { HealthCheck, Package } from '../../src/base/cluster.js';
import { destinationOfCheck } from '../../src/base/configured/check-kinds.js';
import type { PortAttemptReport } from '../lab.js';
import { floatingAddresses } from '../scenario/floating.js';
import { localCheckPort } from '../scenario/lab-checks.js';
import { allParsedClusters, parsedCluster } from '../scenario/parsed-cluster.js';
import type { Scenario } from '../scenario/scenario.js';
import type { PortAttemptLine } from './port-client-process.js';
import type { UndoFault } from './wire-faults.js';

const PROGRAM = fileURLToPath(new URL('./service-process.js', import.meta.url));
const CLIENT_PROGRAM = fileURLToPath(new URL('./port-client-process.js', import.meta.url));

/** Returns the port on which the lab can answer the health check. */
function servedPort({ target }: HealthCheck): string | undefined {
  return destinationOfCheck(target)?.protocol === 'udp' ? undefined : localCheckPort(target)?.toString();
}

/** Returns the package's declared TCP ports, or else the port of its first local health check that has no weight. */
function clientPorts({ ports, checks = [] }: Package): string[] {
  if (ports) return ports.flatMap(({ port, protocol }) => (protocol === 'tcp' ? String(port) : []));
  return checks.flatMap((check) => (check.weight === undefined ? (servedPort(check) ?? []) : [])).slice(0, 1);
}

export class LabHttpServices {
  /** The packages of each configuration that the servers belong to. */
  readonly #packages: readonly Package[];
  readonly #ownPorts: readonly string[];
  /** For each virtual IP, the ports that its clients use. */
  readonly #clientPorts: ReadonlyMap<string, readonly string[]>;
  readonly #clients: ChildProcess[] = [];
  /** The results of the clients, in the host's monotonic time. They are keyed by client, address and port. */
  readonly #attempts = new Map<string, PortAttemptReport>();
  readonly #namespaceOf: (node: string) => string;
  /** The server processes, keyed by node and port, such as `alpha 80`. */
  readonly #running = new Map<string, ChildProcess>();

  /** No server is started on `ownPorts`. */
  constructor(scenario: Scenario, ownPorts: readonly number[], namespaceOf: (node: string) => string) {
    const packages = parsedCluster(scenario.cluster)?.packages ?? [];
    // The stand-ins of a file that a step applies need their servers too.
    this.#packages = scenario.clusterFile ? allParsedClusters(scenario).flatMap((it) => it.packages) : packages;
    this.#ownPorts = ownPorts.map(String);
    this.#clientPorts = new Map(
      floatingAddresses(scenario).map((it) => [
        it.address,
        packages.filter(({ name }) => name === it.package).flatMap(clientPorts),
      ]),
    );
    this.#namespaceOf = namespaceOf;
  }

  /** Makes the client try the ports of these addresses until the run ends. */
  startClient(name: string, addresses: readonly string[]): void {
    const pairs = addresses.flatMap(
      (address) => this.#clientPorts.get(address)?.flatMap((port) => [address, port]) ?? [],
    );
    if (pairs.length === 0) return;
    const args = ['netns', 'exec', this.#namespaceOf(name), process.execPath, CLIENT_PROGRAM, ...pairs];
    const client = spawn('ip', args, { stdio: ['ignore', 'pipe', 'inherit'] });
    createInterface({ input: client.stdout }).on('line', (line) =>
      this.#record(name, JSON.parse(line) as PortAttemptLine),
    );
    this.#clients.push(client);
  }

  #record(client: string, { address, port, at, isAnswered }: PortAttemptLine): void {
    const key = `${client} ${address} ${port}`;
    const report = this.#attempts.getOrInsert(key, { client, address, port, failedAt: [], lastAnsweredAt: -Infinity });
    if (isAnswered) report.lastAnsweredAt = Math.max(report.lastAnsweredAt, at);
    else report.failedAt.push(at);
  }

  /** Returns the results of the clients, with times relative to `zero`. */
  portAttempts(zero: number): PortAttemptReport[] {
    return [...this.#attempts.values()].map((report) => ({
      ...report,
      failedAt: report.failedAt.map((at) => at - zero).sort((a, b) => a - b),
      lastAnsweredAt: report.lastAnsweredAt - zero,
    }));
  }

  /** Starts all of the node's servers. Any servers from before a reboot are already gone. */
  async start(node: string): Promise<void> {
    const ports = this.#packages.flatMap((pkg) => [...(pkg.checks ?? []).map(servedPort), ...clientPorts(pkg)]);
    await Promise.all(this.#labPortsAmong(ports).map((port) => this.#open(node, port)));
  }

  #labPortsAmong(ports: readonly (string | undefined)[]): string[] {
    return [...new Set(ports)].flatMap((port) => (port === undefined || this.#ownPorts.includes(port) ? [] : port));
  }

  /**
   * Stops a package's servers on the node. With `nth`, only the server of that health check (counted from 1) is
   * stopped.
   */
  async stopService(node: string, name: string, nth?: number): Promise<UndoFault> {
    const checks = this.#packages
      .filter((pkg) => pkg.name === name)
      .flatMap(({ checks: all = [] }) => (nth === undefined ? all : all.slice(nth - 1, nth)));
    const ports = this.#labPortsAmong(checks.map(servedPort));
    if (ports.length === 0) {
      throw new Error(`package ${name} has no health check that connects to one of the lab's servers`);
    }
    await Promise.all(ports.map((port) => end(this.#running.get(`${node} ${port}`)!)));
    return async () => void (await Promise.all(ports.map((port) => this.#open(node, port))));
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#clients, ...this.#running.values()].map(end));
  }

  async #open(node: string, port: string): Promise<void> {
    const args = ['netns', 'exec', this.#namespaceOf(node), process.execPath, PROGRAM, port];
    const server = spawn('ip', args, { stdio: ['ignore', 'pipe', 'inherit'] });
    this.#running.set(`${node} ${port}`, server);
    const [isReady] = await Promise.race([once(server.stdout, 'data'), once(server, 'exit').then(() => [null])]);
    if (isReady === null) throw new Error(`the test service on port ${port} of ${node} did not start`);
  }
}

/** Kills a server. `ip netns exec` replaces itself with the program, so the child process is the server. */
async function end(server: ChildProcess): Promise<void> {
  if (server.exitCode !== null || server.signalCode !== null) return;
  const ended = once(server, 'exit');
  server.kill('SIGKILL');
  await ended;
}
