/** Explains why a request to a tie-breaker failed, and what to do about it. */

import { JOIN_COMMAND } from '../../../src/config/tie-breaker-credentials.js';
import { formatTieBreakerAddress, type TieBreakerAddress } from '../../../src/config/values/tie-breaker-address.js';
import type { Refusal } from './protocol.js';

export interface TieBreakerFailure {
  text: string;
  fix: string;
  /** Whether the tie-breaker or its record belongs to another cluster or key. */
  isForeign?: true;
}

export const formatTieBreakerFailure = ({ text, fix }: TieBreakerFailure): string => `${text}; ${fix}`;

export const describeTieBreaker = (address: TieBreakerAddress): string =>
  `the tie-breaker ${formatTieBreakerAddress(address)}`;

export function connectionFailure(address: TieBreakerAddress, code: string): TieBreakerFailure {
  const it = describeTieBreaker(address);
  const firewall = `check that its host is up, and that firewalls allow TCP port ${address.port} from this node`;
  switch (code) {
    case 'ECONNREFUSED':
      return {
        text: `${it} refuses connections`,
        fix: `check "systemctl status baton-tie-breaker" on its host or, if it is not set up yet, run there: ${JOIN_COMMAND}`,
      };
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return { text: `the name of ${it} does not resolve`, fix: 'correct the name, or use an IP address' };
    case 'TIMEOUT':
      return { text: `${it} did not answer in time`, fix: firewall };
    case 'CLOSED':
    case 'ECONNRESET':
    case 'INVALID':
      return {
        text: `${it} did not send a valid answer`,
        fix: `check that no other program uses TCP port ${address.port} on its host`,
      };
    default:
      return { text: `${it} cannot be reached (${code})`, fix: firewall };
  }
}

export function refusalFailure(address: TieBreakerAddress, refusal: Refusal): TieBreakerFailure {
  const it = describeTieBreaker(address);
  switch (refusal) {
    case 'protocol':
      return { text: `${it} does not understand this node`, fix: 'install the same version of baton on both hosts' };
    case 'cluster':
      return {
        text: `${it} serves a cluster with another name`,
        fix: `give each cluster its own tie-breaker or, if the other cluster no longer needs this one, run on its host: ${JOIN_COMMAND} --force`,
        isForeign: true,
      };
    case 'key':
      return {
        text: `${it} was set up with another cluster key`,
        fix: `unless it serves another cluster with the same name, run on its host: ${JOIN_COMMAND} --force`,
        isForeign: true,
      };
  }
}

export function storageFailure(address: TieBreakerAddress, code: string): TieBreakerFailure {
  const isFull = code === 'ENOSPC' || code === 'EDQUOT';
  return {
    text: `${describeTieBreaker(address)} cannot save its record (${isFull ? 'its disk is full' : code})`,
    fix: `${isFull ? 'free some space in' : 'repair'} its state directory, by default /var/lib/baton-tie-breaker`,
  };
}

export function unreadableRecordFailure(address: TieBreakerAddress): TieBreakerFailure {
  return {
    text: `${describeTieBreaker(address)} holds a record that was not written with this node's cluster key`,
    fix: 'if all nodes have the same key file, run: baton arbiter clear --force',
    isForeign: true,
  };
}
