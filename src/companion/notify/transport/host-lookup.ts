/** Resolves the host names of receivers, in a way that keeps the hosts file usable while DNS is down. */

import type { LookupAddress, LookupOptions } from 'node:dns';
import dns from 'node:dns/promises';
import { readFile } from 'node:fs/promises';
import { isIP, type LookupFunction } from 'node:net';

const RESOLVER_HEAD_START_MS = 1000;

/**
 * Returns the host's addresses from the system's resolver or, if that is slow, directly from the hosts file. Node runs
 * only two lookups at a time, so even a name in that file can be queued behind names that wait for a silent DNS server.
 */
export function lookupHost(
  host: string,
  options: LookupOptions = {},
  hostsFile = '/etc/hosts',
): Promise<LookupAddress[]> {
  return new Promise((resolve, reject) => {
    const useHostsFile = async (): Promise<void> => {
      const found = addressesInHostsFile(await readFile(hostsFile, 'utf8').catch(() => ''), host);
      if (found.length > 0) resolve(found);
    };
    const timer = setTimeout(() => void useHostsFile(), RESOLVER_HEAD_START_MS);
    dns
      .lookup(host, { ...options, all: true })
      .finally(() => clearTimeout(timer))
      .then(resolve, reject);
  });
}

/** Provides `lookupHost` as the `lookup` option of a TCP connection. */
export const lookup: LookupFunction = (host, options, done) => {
  lookupHost(host, options).then(
    (found) => (options.all ? done(null, found) : done(null, found[0]!.address, found[0]!.family)),
    (error: Error) => done(error, []),
  );
};

function addressesInHostsFile(text: string, host: string): LookupAddress[] {
  return text.split('\n').flatMap((line) => {
    const [address = '', ...names] = line.split('#')[0]!.trim().split(/\s+/);
    const isListed = names.some((name) => name.toLowerCase() === host.toLowerCase());
    return isListed && isIP(address) !== 0 ? [{ address, family: isIP(address) }] : [];
  });
}
