/**
 * Keeps each package's probe port open exactly while this node answers for the package's virtual IPs. It runs in the
 * engine thread, because a stalled main thread would leave a port open after its package has moved. If the engine
 * itself hangs, the gate drops the port's packets when the lease expires.
 */

import type { Cluster, Package } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import type { Node } from '../../core/node.js';
import { floatingAddressesOfPackage } from '../../core/takeover/floating/floating-address.js';
import { isGateOpenFor, usesGate } from '../../core/takeover/floating/gate-request.js';
import { isJobServing } from '../../core/takeover/floating/job.js';
import { ProbeListener } from './probe-listener.js';

interface ProbedPackage {
  name: string;
  port: number;
  addresses: string[];
}

export class ProbePorts {
  readonly #node: Node;
  readonly #report: (problem: string | null) => void;
  readonly #listeners = new Map<number, ProbeListener>();
  #cluster: Cluster | null = null;
  #packages: ProbedPackage[] = [];
  #problem: string | null = null;

  /** `report` receives a description of the ports that cannot be opened, and null when there are none left. */
  constructor(node: Node, report: (problem: string | null) => void) {
    this.#node = node;
    this.#report = report;
  }

  /** Must be called after each step of the state machine. */
  observeStep(now: Ms): void {
    if (this.#cluster !== this.#node.cluster) this.#applyConfig(this.#node.cluster);
    for (const pkg of this.#packages) {
      if (!this.#isAnswering(now, pkg)) {
        this.#close(pkg.port);
      } else if (!this.#listeners.has(pkg.port)) {
        this.#listeners.set(pkg.port, new ProbeListener(pkg.port, () => this.#reportProblem()));
      }
    }
  }

  close(): void {
    for (const port of this.#listeners.keys()) this.#close(port);
  }

  #applyConfig(cluster: Cluster): void {
    const describe = ({ name, probePort }: Package): ProbedPackage[] => {
      if (probePort === undefined) return [];
      const addresses = floatingAddressesOfPackage(cluster, name).map(({ id }) => id);
      return [{ name, port: probePort, addresses }];
    };
    this.#cluster = cluster;
    this.#packages = cluster.packages.flatMap(describe);
    for (const port of this.#listeners.keys()) if (!this.#packages.some((pkg) => pkg.port === port)) this.#close(port);
  }

  #isAnswering(now: Ms, { name, addresses }: ProbedPackage): boolean {
    const { cluster, state } = this.#node;
    const job = state.jobs[name];
    if (job === undefined || !isJobServing(job)) return false;
    return usesGate(cluster) ? isGateOpenFor(state.takeover.floating.gate, now, addresses) : job.state === 'running';
  }

  #close(port: number): void {
    this.#listeners.get(port)?.close();
    if (this.#listeners.delete(port)) this.#reportProblem();
  }

  #reportProblem(): void {
    const problems = this.#packages.flatMap(({ name, port }) => {
      const error = this.#listeners.get(port)?.error;
      if (!error) return [];
      const reason = error.code === 'EADDRINUSE' ? 'another program is using it' : error.message;
      return `the probe port ${port} of ${name} cannot be opened, because ${reason}`;
    });
    const problem = problems.length === 0 ? null : problems.join('; ');
    if (problem !== this.#problem) this.#report((this.#problem = problem));
  }
}
