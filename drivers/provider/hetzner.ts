/** Moves a Hetzner Cloud floating IP with the program `hcloud`. */

import { NotFoundError, runCli, type ProviderCli, type ProviderCommands } from './provider-cli.js';

const HCLOUD: ProviderCli = {
  name: 'hcloud',
  debianPackage: 'hcloud-cli',
  rateLimit: /rate_limit_exceeded|status code 429/,
  // The allowance grows by one request per second, and a claim with its confirmation needs about six.
  retryAfterS: 6,
  notFound: /server not found/i,
};

const DEFAULT_ENDPOINT = 'https://api.hetzner.cloud/v1';
const PAGE_SIZE = 50;

interface FloatingIp {
  id: number;
  /** An IPv4 address, or an IPv6 /64. Some versions of hcloud omit the prefix length. */
  ip: string;
  server: number | null;
}

/**
 * Debian 12's hcloud lists only the first page, and has no option for the others. For those, the endpoint is the whole
 * URL of the page, and the path that hcloud appends becomes a fragment, which is not sent.
 */
function listFloatingIps(page: number): FloatingIp[] {
  const url = `${process.env['HCLOUD_ENDPOINT'] || DEFAULT_ENDPOINT}/floating_ips?page=${page}&per_page=${PAGE_SIZE}#`;
  const env = { ...process.env, ...(page > 1 && { HCLOUD_ENDPOINT: url }) };
  return (JSON.parse(runCli(HCLOUD, ['floating-ip', 'list', '--output', 'json'], env)) as FloatingIp[] | null) ?? [];
}

/** A listing gives both the floating IP's ID and its server, which spares the rate limit. */
function findFloatingIp(address: string): FloatingIp {
  for (let page = 1, firstId = 0; ; page++) {
    const listed = listFloatingIps(page);
    const found = listed.find(({ ip }) => ip === address || `${ip}/64` === address);
    if (found !== undefined) return found;
    if (listed.length !== PAGE_SIZE || listed[0]!.id === firstId) {
      throw new NotFoundError(`the token's project has no floating IP ${address}`);
    }
    firstId = listed[0]!.id;
  }
}

export const hetznerFloatingIp: ProviderCommands = {
  cli: HCLOUD,
  claim({ address, id }) {
    const floating = findFloatingIp(address);
    const change = (...args: string[]): string => runCli(HCLOUD, ['floating-ip', ...args, '--poll-interval', '1s']);
    try {
      change('assign', String(floating.id), id);
    } catch (error) {
      // An assignment normally replaces the previous one, but the API also documents this refusal.
      if (!(error as Error).message.includes('floating_ip_assigned')) throw error;
      if (String(floating.server) === id) return;
      change('unassign', String(floating.id));
      change('assign', String(floating.id), id);
    }
  },
  holder: ({ address }) => String(findFloatingIp(address).server ?? ''),
  checkAddress: ({ address }) => void findFloatingIp(address),
  checkId: (id) => void runCli(HCLOUD, ['server', 'describe', id, '--output', 'json']),
};
