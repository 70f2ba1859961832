/** Defines the schema of a package's `providerAddresses`. */

import type * as z from 'zod';
import { SHIPPED_PROVIDERS, type ProviderAddress } from '../../base/model/provider-address.js';
import { isHostPrefix, parseAddress, parsePrefix } from '../values/address.js';
import { parseDuration } from '../values/duration.js';
import * as field from './value-schemas.js';

const address = field.parsedString('an address or prefix, such as 203.0.113.10 or 10.1.0.0/16', (text) => {
  const ofDefaultRoute = text.endsWith('/0') ? parseAddress(text.slice(0, -2)) : null;
  if (ofDefaultRoute !== null) return `${ofDefaultRoute.address}/0`;
  const prefix = parsePrefix(text, true);
  return prefix && (isHostPrefix(prefix) ? prefix.address : `${prefix.address}/${prefix.prefixLength}`);
});

const id = field.parsedString('an ID without spaces, such as 4711 or eni-0a1b2c3d', (text) =>
  /^[!-~]{1,255}$/.test(text) ? text : null,
);

const routeTable = field.parsedString('the ID of a route table, such as rtb-0a1b2c3d', (text) =>
  /^rtb-[\da-f]+$/.test(text) ? text : null,
);

const durationFrom = (leastS: number, example: string) =>
  field.parsedString(`a duration from ${leastS}s to 1h, such as ${example}`, (text) => {
    const ms = parseDuration(text);
    return ms !== null && ms >= leastS * 1000 && ms <= 3_600_000 ? ms : null;
  });

export const providerAddressSchema = field
  .mapping(
    {
      address,
      provider: field.choice(...SHIPPED_PROVIDERS).optional(),
      claim: field.program.optional(),
      holder: field.program.optional(),
      ids: field.recordByName(field.name, id, 'a mapping from nodes to their IDs, such as { alpha: 4711, beta: 4712 }'),
      routeTable: routeTable.optional(),
      environmentFile: field.absolutePath.optional(),
      verifyEvery: durationFrom(2, '60s').default(60_000),
      timeout: durationFrom(1, '30s').default(30_000),
    },
    'a mapping such as { address: 203.0.113.10, provider: hetzner-floating-ip, ids: { alpha: 4711, beta: 4712 } }',
  )
  .refine(
    (it) => [it.claim, it.holder].every((command) => (command === undefined) !== (it.provider === undefined)),
    field.multiKeyValidationOptions(
      `a provider address needs either the key provider (${SHIPPED_PROVIDERS.join(', ')}) or both of the keys claim and holder`,
    ),
  )
  .refine(
    (it) => it.provider !== 'aws-route' || it.routeTable !== undefined,
    field.multiKeyValidationOptions('an AWS route needs its route table; add a key such as routeTable: rtb-0a1b2c3d'),
  )
  .refine(
    (it) => it.provider === 'aws-route' || it.routeTable === undefined,
    field.multiKeyValidationOptions('the key routeTable applies only to provider: aws-route; remove it'),
  )
  .refine(
    (it) => it.provider !== undefined || it.environmentFile === undefined,
    field.multiKeyValidationOptions(
      'the key environmentFile applies only to the commands that baton ships; let your own commands read the file',
    ),
  );

export function buildProviderAddressFromConfig(written: z.output<typeof providerAddressSchema>): ProviderAddress {
  const { provider, claim, holder, routeTable, environmentFile } = written;
  return {
    address: written.address,
    label: routeTable ? `${written.address} in ${routeTable}` : written.address,
    ...(provider && { provider }),
    commands: { claim: claim ?? [provider!], holder: holder ?? [provider!] },
    ids: written.ids,
    ...(routeTable && { routeTable }),
    ...(environmentFile && { environmentFile }),
    verifyEveryMs: written.verifyEvery,
    timeoutMs: written.timeout,
  };
}
