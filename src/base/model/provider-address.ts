/** Defines the addresses and routes that a hosting provider directs to a server when its API is asked to. */

import type { Ms } from '../time.js';

/** The providers for which baton ships commands, which are in `drivers/provider`. */
export const SHIPPED_PROVIDERS = ['hetzner-floating-ip', 'aws-elastic-ip', 'aws-private-ip', 'aws-route'] as const;
export type ShippedProvider = (typeof SHIPPED_PROVIDERS)[number];

export interface ProviderAddress {
  /** The canonical IP address, followed by its prefix length if it stands for a subnet. */
  address: string;
  /** The name in messages, such as `10.1.0.0/16 in rtb-0a1b2c3d`. It is unique in the configuration. */
  label: string;
  /** It is absent if the commands are the user's own. */
  provider?: ShippedProvider;
  /**
   * The commands that claim the address and that ask who has it. A shipped command begins with the provider's name
   * instead of a path, because the nodes may have installed baton in different places.
   */
  commands: { claim: string[]; holder: string[] };
  /** Maps each node of the package to the ID under which the provider knows it. */
  ids: Record<string, string>;
  /** The AWS route table that holds the route. */
  routeTable?: string;
  /** The file from which a shipped command reads its credentials and other environment variables. */
  environmentFile?: string;
  verifyEveryMs: Ms;
  timeoutMs: Ms;
}
