/** Defines the schema of a package's `reachability`. */
import { z } from 'zod';
import type { OutsideCheck, Reachability } from '../cluster.js';
import { endpointOfUrl, loopbackAddresses } from '../model/check-endpoint.js';
import { buildHealthCheckFromConfig, check } from './check-schema.js';
import { booleanValue, mapping, multiKeyValidationOptions, unionSchemaByValueType } from './value-schemas.js';

const { tcp, http, command, host, user, every, timeout, fall } = check.shape;

function isLoopback({ tcp, http = '' }: { tcp?: { host: string } | undefined; http?: string | undefined }): boolean {
  const endpoint = tcp ?? (URL.canParse(http) ? endpointOfUrl(new URL(http)) : null);
  return endpoint !== null && loopbackAddresses(endpoint.host) !== null;
}

const outsideCheck = mapping(
  { tcp, http, command, host, user, every, timeout, fall },
  'an outside check: a mapping with one of the keys tcp, http or command',
)
  .refine(
    (it) => [it.tcp, it.http, it.command].filter((kind) => kind !== undefined).length === 1,
    multiKeyValidationOptions('an outside check needs exactly one of these keys: tcp, http, command'),
  )
  .refine(
    (it) => (it.user === undefined || it.command !== undefined) && (it.host === undefined || it.http !== undefined),
    multiKeyValidationOptions('the key user applies only to a command check, and the key host only to an http check'),
  )
  .refine(
    (it) => !isLoopback(it),
    multiKeyValidationOptions(
      'an outside check runs on the standby nodes, so it must name the address that clients use, such as tcp: 10.77.0.100:443',
    ),
  );

function buildOutsideCheck(written: z.output<typeof outsideCheck>): OutsideCheck {
  const { target, everyMs, timeoutMs, fall } = buildHealthCheckFromConfig(written);
  return { target, everyMs, timeoutMs, fall };
}

export const reachabilitySchema = unionSchemaByValueType('false, or a mapping such as { failover: true }', {
  text: booleanValue.transform((isOn): Reachability => (isOn ? {} : { ping: false, checks: [] })),
  mapping: mapping({
    ping: booleanValue.default(true),
    checks: z.array(outsideCheck, 'a list of checks such as [{ tcp: 10.77.0.100:443 }]').optional(),
    failover: booleanValue.optional(),
  }).transform(({ ping, checks, failover }): Reachability => ({
    ...(!ping && { ping }),
    ...(checks && { checks: checks.map(buildOutsideCheck) }),
    ...(failover !== undefined && { failover }),
  })),
});
