/** Determines where a health check connects to. */

import type { CheckTarget } from '../cluster.js';
import { destinationOfCheck } from '../configured/check-kinds.js';

export interface CheckEndpoint {
  /** A host name, or an IP address without brackets. */
  host: string;
  port: number;
}

export function endpointOfUrl({ hostname, port, protocol }: URL): CheckEndpoint {
  return { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || (protocol === 'https:' ? 443 : 80)) };
}

/** Returns null for a check that uses no port. The port of a `dns` check is a UDP port. */
export function endpointOfCheck(target: CheckTarget): CheckEndpoint | null {
  const destination = destinationOfCheck(target);
  return destination !== null && 'url' in destination ? endpointOfUrl(new URL(destination.url)) : destination;
}

/** Returns the loopback addresses that `host` stands for, or null if it may be another machine. */
export function loopbackAddresses(host: string): string[] | null {
  if (host === 'localhost') return ['127.0.0.1', '::1'];
  if (host === '0.0.0.0') return ['127.0.0.1'];
  return host === '::1' || /^127(?:\.\d+){3}$/.test(host) ? [host] : null;
}
