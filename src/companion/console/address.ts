/** Where a browser finds the page. */
import type { Cluster } from '../config/cluster.js';
import { hostAndPort, type WebPage } from '../config/web-page.js';

export function isLoopback({ listen }: WebPage): boolean {
  return /^(?:127\.[\d.]+|::1|localhost)$/.test(hostAndPort(listen).host);
}

/** One for each node if it listens on all addresses, else one for all. A node without an address in the file goes by its name. */
export function pageAddresses({ nodes, nets }: Cluster, page: WebPage): string[] {
  const { host, port } = hostAndPort(page.listen);
  const isPrivate = (net: string): boolean =>
    nets.some(({ name, heartbeat }) => name === net && heartbeat === 'private');
  const hostOf = (node: Cluster['nodes'][number]): string =>
    node.nets
      .flatMap(({ net, addresses }) => (isPrivate(net) ? [] : addresses))
      .find(({ family }) => family === 4 || host === '::')?.address ?? node.name;
  const hosts = host === '0.0.0.0' || host === '::' ? nodes.map(hostOf) : [host];
  return hosts.map(
    (one) => `${page.cert === undefined ? 'http' : 'https'}://${one.includes(':') ? `[${one}]` : one}:${port}/`,
  );
}
