/** Collects the observations of a soak run into the history that `judgeSoakRun` evaluates. */

import type { SoakStatements } from './agreement.js';
import { SERVICES, type SoakHistory, type Service } from './judge.js';
import type { ProbeResult } from './probe-process.js';

interface LastSuccess {
  at: number;
  node: string;
  hasFailedSince: boolean;
}

export class SoakRecorder {
  readonly history: SoakHistory = { faults: [], outages: [], fences: [], writers: [], acknowledged: [], stored: null };
  readonly statements: SoakStatements = { verdicts: [], notifications: [], reports: {} };
  readonly failedRequests: Record<Service, number> = { haproxy: 0, redis: 0, postgresql: 0 };
  readonly #last = new Map<Service, LastSuccess>();

  /** Records a probe result. Failures before a service's first answer are ignored. */
  addProbe({ service, id, at, node }: ProbeResult): void {
    const last = this.#last.get(service);
    if (node === null) {
      if (last === undefined) return;
      last.hasFailedSince = true;
      this.failedRequests[service]++;
      return;
    }
    if (last && (last.hasFailedSince || last.node !== node)) {
      this.history.outages.push({ service, from: last.at, to: at, nodeBefore: last.node, nodeAfter: node });
    }
    if (service === 'postgresql') this.history.acknowledged.push({ id, node });
    this.#last.set(service, { at, node, hasFailedSince: false });
  }

  /** Returns the node that answered last. */
  lastAnsweringNode(service: Service): string | undefined {
    return this.#last.get(service)?.node;
  }

  /** Returns the services that are failing, or have not answered since that time. */
  unavailable(since: number): Service[] {
    return SERVICES.filter((service) => {
      const last = this.#last.get(service);
      return last === undefined || last.hasFailedSince || last.at < since;
    });
  }

  /** Records the outages that have not ended. */
  finish(at: number): void {
    for (const [service, last] of this.#last) {
      if (last.hasFailedSince) {
        this.history.outages.push({ service, from: last.at, to: at, nodeBefore: last.node, nodeAfter: null });
      }
    }
  }
}
