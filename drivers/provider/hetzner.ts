/** Moves a Hetzner Cloud floating IP with the program `hcloud`. */
import { runCli, type ProviderCli, type ProviderCommands } from './provider-cli.js';

const HCLOUD: ProviderCli = {
  name: 'hcloud',
  debianPackage: 'hcloud-cli',
  rateLimit: /rate_limit_exceeded|status code 429/,
  // The allowance grows by one request per second, and a claim with its confirmation needs about six.
  retryAfterS: 6,
};

interface FloatingIp {
  id: number;
  /** An IPv4 address, or an IPv6 /64. Some versions of hcloud omit the prefix length. */
  ip: string;
  server: number | null;
}

/** One listing gives both the floating IP's ID and its server, which spares the rate limit. */
function findFloatingIp(address: string): FloatingIp {
  const all = JSON.parse(runCli(HCLOUD, ['floating-ip', 'list', '--output', 'json'])) as FloatingIp[] | null;
  const found = all?.find(({ ip }) => ip === address || `${ip}/64` === address);
  if (found === undefined) throw new Error(`the token's project has no floating IP ${address}`);
  return found;
}

export const hetznerFloatingIp: ProviderCommands = {
  cli: HCLOUD,
  claim({ address, id }) {
    const floating = findFloatingIp(address);
    const change = (...args: string[]): string => runCli(HCLOUD, ['floating-ip', ...args, '--poll-interval', '2s']);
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
};
