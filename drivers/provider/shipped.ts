/** Lists the provider commands that baton ships, and locates the program that runs them in this installation. */

import { fileURLToPath } from 'node:url';
import type { ShippedProvider } from '../../src/base/model/provider-address.js';
import { packageRoot } from '../../src/config/version.js';
import { awsElasticIp, awsPrivateIp, awsRoute } from './aws.js';
import { hetznerFloatingIp } from './hetzner.js';
import type { ProviderCommands } from './provider-cli.js';

export const SHIPPED_COMMANDS: Readonly<Record<ShippedProvider, ProviderCommands>> = {
  'hetzner-floating-ip': hetznerFloatingIp,
  'aws-elastic-ip': awsElasticIp,
  'aws-private-ip': awsPrivateIp,
  'aws-route': awsRoute,
};

export function shippedProviderProgramPath(): string {
  return fileURLToPath(new URL('dist/drivers/provider/main.js', packageRoot()));
}

/** Expands a command that is the name of a shipped provider, and returns any other command unchanged. */
export function resolveShippedCommand(command: string[]): string[] {
  if (!Object.hasOwn(SHIPPED_COMMANDS, command[0] ?? '')) return command;
  return [process.execPath, shippedProviderProgramPath(), ...command];
}
