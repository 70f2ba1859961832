/** Defines the state of this node's provider addresses, and lists the addresses that it may have to claim. */

import type { Cluster } from '../../../base/cluster.js';
import { memoizeByObject } from '../../../base/computed-once.js';
import type { ProviderAddress } from '../../../base/model/provider-address.js';
import type { Ms } from '../../../base/time.js';
import type { ProviderCommand } from '../../io/provider-command.js';

export interface ProviderState {
  /** The addresses of the packages that run on this node, by the key of their `ProviderTarget`. */
  claims: Record<string, ClaimState>;
  /**
   * Maps each address that the provider has confirmed to the epoch of its package's placement. No other node claims
   * the address in that epoch, so a confirmation outlives a daemon restart and a gap in the lease.
   */
  confirmed: Record<string, string>;
  /** The request pacing for each API, by the `api` of a `ProviderTarget`. */
  apis: Record<string, ApiPacing>;
  /** The peers that were online at the last evaluation. */
  online: string[];
  nextRun: number;
  /** The tests that this node runs as a standby, by account, and the number of commands that they have started. */
  tests?: Record<string, StandbyTest>;
  testRuns?: number;
  dueAt: Ms | null;
}

export interface StandbyTest {
  dueAt: Ms;
  /** The ID of the running command. */
  run: string | null;
  /** The number of results so far, which selects the next address. */
  turn: number;
  /** The number of failures in a row. */
  failures: number;
  /** Set from repeated failures or a rate limit until a test passes. */
  isFailing?: true;
}

export interface ClaimState {
  package: string;
  /** The time since which the address has been confirmed, or has awaited confirmation. */
  since: Ms;
  /** The command that runs now or is the next to run, and the earliest time for the latter. */
  command: ProviderCommand;
  dueAt: Ms;
  /** The ID of the running command. */
  run: string | null;
  /** The time at which the provider accepted a claim that is not confirmed yet, and how often it was asked since. */
  accepted: { at: Ms; polls: number } | null;
  /** The number of failures since the last confirmation, and a description of the latest. */
  failures: number;
  error: string | null;
  /** Set from repeated failures or a rate limit until the next confirmation. */
  isFailing?: true;
  /** How often the address was taken away in quick succession. */
  losses: number;
  /** The address is verified more often until this time, because a late claim from another node may take effect. */
  watchUntil: Ms;
  /** The provider's latest answer to the question of who has the address. */
  seen: { holder: string; at: Ms } | null;
}

export interface ApiPacing {
  /** No command starts before this time, because of a rate limit. */
  pausedUntil: Ms;
  /** The number of pauses since the last command that succeeded. While it is above 0, commands run one at a time. */
  pauses: number;
  /** The earliest time for the next verification of an address that is already confirmed. */
  verifyAt: Ms;
}

export interface ProviderTarget {
  key: string;
  label: string;
  package: string;
  /** Identifies the API. Addresses with the same claim program are assumed to share a rate limit. */
  api: string;
  entry: ProviderAddress;
}

export const providerTargets = memoizeByObject(({ packages }: Cluster): ProviderTarget[] =>
  packages.flatMap(({ name, providerAddresses = [] }) =>
    providerAddresses.map((entry) => {
      const { label } = entry;
      const api = entry.provider?.split('-')[0] ?? entry.commands.claim[0]!;
      return { key: `${name} ${label}`, label, package: name, api, entry };
    }),
  ),
);

export function initialProviderState(confirmed: Record<string, string> = {}): ProviderState {
  return { claims: {}, confirmed: { ...confirmed }, apis: {}, online: [], nextRun: 1, dueAt: null };
}
