/**
 * Two nodes with HAProxy, a router and a client on one switch. The site uses the kernel lab's network and faults, but
 * not its probers, so that many sites can run at once.
 */

import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { labDirectory, labNamespaces, nextLabNamePrefix, removeNamespace } from '../../../drivers/namespaces/names.js';
import { bootNode, powerOffNode } from '../../../drivers/namespaces/power.js';
import { BackgroundProcess, loadNftRules } from '../../../drivers/namespaces/shell.js';
import { buildTopology } from '../../../drivers/namespaces/topology.js';
import { injectWireFault, type LabNetwork, type UndoFault } from '../../../drivers/namespaces/wire-faults.js';
import { hostCables, planCabling } from '../../../drivers/namespaces/wiring.js';
import type { Scenario } from '../../../drivers/scenario/scenario.js';
import { GATEWAY, outageNetwork } from '../network.js';
import { NODES, VIRTUAL_IP } from '../outage-site.js';
import { withTieBreakerHost } from '../tie-breaker.js';
import type { DuelFault } from './cases.js';

/** batond or keepalived on one node. */
export interface Daemon {
  start(): Promise<void> | void;
  signal(signal: NodeJS.Signals): void;
  end(signal: NodeJS.Signals): Promise<void>;
}

const HAPROXY_CONFIG = `global
  nbthread 1
  maxconn 64
frontend page
  bind :80
  mode http
  timeout client 2s
  http-request return status 200
`;
/** Drops baton's heartbeats and VRRP. */
const FIREWALL = `table ip duel {
  chain input { type filter hook input priority filter; meta l4proto 112 drop; udp dport 7789 drop; }
}`;
const DROPPED_DIRECTIONS = { silent: 'both', deaf: 'in', mute: 'out' } as const;

export class DuelSite {
  readonly daemons = new Map<string, Daemon>();
  readonly #prefix = nextLabNamePrefix();
  readonly folder = labDirectory(this.#prefix);
  readonly #services = new Map<string, BackgroundProcess>();
  readonly #network: Scenario;
  readonly #labNetwork: LabNetwork;

  readonly namespaceOf = (host: string): string => `${this.#prefix}-${host}`;

  constructor(hasTieBreaker: boolean) {
    const network = outageNetwork(VIRTUAL_IP, 'none');
    network.topology.routes = Object.fromEntries(NODES.map((node) => [node, [`default via ${GATEWAY}`]]));
    this.#network = hasTieBreaker ? withTieBreakerHost(network) : network;
    this.#labNetwork = {
      wiring: planCabling(this.#network.topology),
      held: new Map(),
      namespaceOf: this.namespaceOf,
      // None of the duel's faults runs in the background.
      signal: AbortSignal.abort(),
      onFailure: console.error,
    };
  }

  pathOf(host: string, name: string): string {
    return join(this.folder, host, name);
  }

  macOf(node: string): string {
    return hostCables(this.#labNetwork.wiring, node)[0]!.mac;
  }

  async build(): Promise<void> {
    await buildTopology(this.#network, this.#labNetwork.wiring, this.namespaceOf);
    for (const node of NODES) {
      await mkdir(this.pathOf(node, ''), { recursive: true, mode: 0o700 });
      await writeFile(this.pathOf(node, 'haproxy.cfg'), HAPROXY_CONFIG);
      this.#startService(node);
    }
  }

  async inject({ kind, host }: DuelFault): Promise<UndoFault> {
    const at = { node: host, nic: 'eth0' };
    const daemon = this.daemons.get(host)!;
    switch (kind) {
      case 'cable':
        return (await injectWireFault(this.#labNetwork, { fault: 'cut', at }))!;
      case 'silent':
      case 'deaf':
      case 'mute':
        return (await injectWireFault(this.#labNetwork, { fault: 'drop', direction: DROPPED_DIRECTIONS[kind], at }))!;
      case 'firewall':
        await loadNftRules(this.namespaceOf(host), FIREWALL);
        return () => loadNftRules(this.namespaceOf(host), 'delete table ip duel');
      case 'service':
        await this.#services.get(host)!.stop();
        return () => Promise.resolve(this.#startService(host));
      case 'hang':
        daemon.signal('SIGSTOP');
        return () => Promise.resolve(daemon.signal('SIGCONT'));
      case 'stop': {
        // A slow stop must not give the daemon more time for the step. The repair reports a stop that has failed.
        const ended = daemon.end('SIGTERM');
        ended.catch(() => undefined);
        return () => ended.then(() => daemon.start());
      }
      case 'power':
        await powerOffNode(this.#labNetwork, host);
        await daemon.end('SIGKILL');
        return () => this.#boot(host);
    }
  }

  async destroy(): Promise<void> {
    await Promise.allSettled([...this.daemons.values()].map((daemon) => daemon.end('SIGKILL')));
    for (const namespace of await labNamespaces(this.#prefix)) await removeNamespace(namespace);
    await rm(this.folder, { recursive: true, force: true });
  }

  async #boot(node: string): Promise<void> {
    await bootNode(this.#labNetwork, node, this.#network);
    await rm(this.pathOf(node, 'run'), { recursive: true, force: true });
    this.#startService(node);
    await this.daemons.get(node)!.start();
  }

  #startService(node: string): void {
    const args = ['netns', 'exec', this.namespaceOf(node), 'haproxy', '-f', this.pathOf(node, 'haproxy.cfg')];
    this.#services.set(node, new BackgroundProcess('ip', args));
  }
}
