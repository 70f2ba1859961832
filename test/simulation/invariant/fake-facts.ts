/** The configuration of a hand-built world for testing the invariant checkers. */

import { parseRoute } from '../../../drivers/route-text.js';
import type { Cluster } from '../../../src/base/cluster.js';
import type { Ms } from '../../../src/base/time.js';
import { parseCluster } from '../../../src/config/parse.js';
import type { Address, Input, Route } from '../../../src/core/input.js';
import { Node } from '../../../src/core/node.js';
import type { JournalEntry } from '../../../src/core/status.js';
import { ENGLISH } from '../../../src/render/wording/english.js';
import type {
  ClusterFacts,
  ActualHostState,
  InvariantName,
  ActualNicState,
  NodeEvent,
} from '../../../src/simulation/invariant/invariant.js';
import { KEY_ID, throwingCipher } from '../../no-cipher.js';

const FILE = `
cluster: shop
key: /etc/baton/cluster.key
nets: { public: { heartbeat: public } }
nodes:
  alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 } }
quorum: { arbiter: { etcd: { endpoints: [http://10.77.0.9:2379] } } }
packages: { web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public }] } }
`;

export class FakeHost implements ActualHostState {
  powered = true;
  powerLosses = 0;
  runsSince: Ms = 0;
  awakeSince: Ms = 0;
  heldMs: Ms = 0;
  gateStands = true;
  leaseLeftMs: Ms = -Infinity;
  relays: ActualHostState['relays'] = [];
  readonly open = new Set<string>();
  readonly on: Record<string, Address[]> = { eth0: [], eth1: [] };
  readonly settings: Record<string, string> = {};
  readonly dark = new Set<string>();
  list: Route[] = [];

  lets(fakeAddress: string): boolean {
    return this.open.has(fakeAddress);
  }

  *nics(): Iterable<ActualNicState> {
    for (const [name, addresses] of Object.entries(this.on)) {
      yield { name, admin: true, carrier: !this.dark.has(name), addresses };
    }
  }

  routes(): readonly Route[] {
    return this.list;
  }

  setting(name: string): string | undefined {
    return this.settings[name];
  }

  route(...lines: string[]): void {
    this.list = lines.map(parseRoute);
  }
}

export class FakeFacts implements ClusterFacts {
  readonly cluster: Cluster;
  readonly nodes = ['alpha', 'beta'];
  readonly floating = ['10.77.0.100'];
  readonly lab = null;
  readonly isUnopened = false;
  readonly violations: string[] = [];
  readonly hosts: Record<string, FakeHost> = { alpha: new FakeHost(), beta: new FakeHost() };
  calm: Ms = 0;
  #now: Ms = 1000;
  #timers: { at: Ms; run: () => void }[] = [];

  /** `write` transforms the default configuration file into the one that the test needs. */
  constructor(write: (file: string) => string = (file) => file) {
    this.cluster = parseCluster(write(FILE), 'shop.yaml');
  }

  now(): Ms {
    return this.#now;
  }

  after(ms: Ms, run: () => void): void {
    this.#timers.push({ at: this.#now + ms, run });
  }

  pass(ms: Ms): void {
    const to = this.#now + ms;
    for (;;) {
      const next = this.#timers.filter(({ at }) => at <= to).sort((a, b) => a.at - b.at)[0];
      if (next === undefined) break;
      this.#timers.splice(this.#timers.indexOf(next), 1);
      this.#now = next.at;
      next.run();
    }
    this.#now = to;
  }

  host(node: string): FakeHost {
    return this.hosts[node]!;
  }

  answering(fakeAddress: string): readonly string[] {
    return this.nodes.filter(
      (node) =>
        this.host(node).lets(fakeAddress) &&
        Object.values(this.host(node).on).some((on) => on.some(({ local }) => local === fakeAddress)),
    );
  }

  calmSince(): Ms {
    return this.calm;
  }

  violated(name: InvariantName, text: string): void {
    this.violations.push(`${name}: ${text}`);
  }
}

export function fakeAddress(local: string, protocol?: number): Address {
  return { family: 4, local, prefixLength: 24, scope: 0, flags: 0, ...(protocol !== undefined && { protocol }) };
}

export function createStateMachine(facts: FakeFacts, node = 'alpha', digest = facts.cluster.digest): Node {
  const options = { node, seal: () => new Uint8Array(16), cipher: throwingCipher, keys: [KEY_ID], seed: 1 };
  return new Node(
    { ...options, wording: ENGLISH, cluster: { ...facts.cluster, digest }, incarnation: '0011223344556677' },
    0,
  );
}

export function eventFrom(
  facts: FakeFacts,
  node: string,
  entry: Omit<JournalEntry, 'at' | 'cause'> & { cause?: string },
): NodeEvent {
  return { at: facts.now(), node, cause: 'test', ...entry };
}

export const startedInput = (more: Partial<Extract<Input, { kind: 'started' }>> = {}): Input => ({
  kind: 'started',
  run: null,
  durable: null,
  damaged: false,
  hostUpMs: 1e6,
  ...more,
});
