/**
 * Runs the services that the packages' health checks probe in a scenario run: one HTTP server per port and node. It also
 * runs the clients that use them.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { floatingAddresses } from '../scenario/floating.js';
import type { HealthCheck, Package } from '../../src/config/cluster.js';
import { localCheckPort } from '../scenario/lab-checks.js';
import { parsedCluster } from '../scenario/parsed-cluster.js';
import type { Scenario } from '../scenario/scenario.js';
import type { UndoFault } from './wire-faults.js';
import { destinationOfCheck } from '../../src/core/configured/check-kinds.js';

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
  /** For each package, the port of each of its checks. */
  readonly #ports: Readonly<Record<string, readonly (string | undefined)[]>>;
  /** For each virtual IP, the ports that its clients use. */
  readonly #clientPorts: ReadonlyMap<string, readonly string[]>;
  readonly #clients: ChildProcess[] = [];
  readonly #namespaceOf: (node: string) => string;
  /** The server processes, keyed by node and port, such as `alpha 80`. */
  readonly #running = new Map<string, ChildProcess>();

  constructor(scenario: Scenario, namespaceOf: (node: string) => string) {
    const packages = parsedCluster(scenario.cluster)?.packages ?? [];
    this.#ports = Object.fromEntries(packages.map(({ name, checks = [] }) => [name, checks.map(servedPort)]));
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
    this.#clients.push(spawn('ip', args, { stdio: ['ignore', 'ignore', 'inherit'] }));
  }

  /** Starts all of the node's servers. Any servers from before a reboot are already gone. */
  async start(node: string): Promise<void> {
    const ports = new Set(
      [...Object.values(this.#ports), ...this.#clientPorts.values()].flat().filter((port) => port !== undefined),
    );
    await Promise.all([...ports].map((port) => this.#open(node, port)));
  }

  /**
   * Stops a package's servers on the node. With `nth`, only the server of that health check (counted from 1) is
   * stopped.
   */
  async stopService(node: string, name: string, nth?: number): Promise<UndoFault> {
    const checked = (this.#ports[name] ?? []).flatMap((port, i) => ((nth ?? i + 1) === i + 1 ? (port ?? []) : []));
    const ports = [...new Set(checked)];
    if (ports.length === 0) throw new Error(`package ${name} has no health check that connects to a local port`);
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
