/** Computes the URLs of the web console. */

import type { Cluster } from '../../base/cluster.js';
import { splitHostAndPort, type WebConsoleConfig } from '../../base/model/web-console.js';

export function listensOnLoopback({ listen }: WebConsoleConfig): boolean {
  return /^(?:127\.[\d.]+|::1|localhost)$/.test(splitHostAndPort(listen).host);
}

/**
 * Returns one URL for each node if the console listens on all addresses, and otherwise a single URL. A node that has no
 * address in the configuration is addressed by its name.
 */
export function consoleUrls({ nodes, nets }: Cluster, page: WebConsoleConfig): string[] {
  const { host, port } = splitHostAndPort(page.listen);
  const isPrivate = (net: string): boolean =>
    nets.some(({ name, heartbeat }) => name === net && heartbeat === 'private');
  const nodeHost = (node: Cluster['nodes'][number]): string =>
    node.nets
      .flatMap(({ net, addresses }) => (isPrivate(net) ? [] : addresses))
      .find(({ family }) => family === 4 || host === '::')?.address ?? node.name;
  const hosts = host === '0.0.0.0' || host === '::' ? nodes.map(nodeHost) : [host];
  return hosts.map(
    (one) => `${page.cert === undefined ? 'http' : 'https'}://${one.includes(':') ? `[${one}]` : one}:${port}/`,
  );
}
