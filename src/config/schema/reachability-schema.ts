/** Defines the schema of a package's `ports` and `reachability`. */

import { z } from 'zod';
import type { ListedPort, OutsideCheck, Reachability } from '../../base/cluster.js';
import { endpointOfUrl, loopbackAddresses, type CheckEndpoint } from '../../base/model/check-endpoint.js';
import { buildHealthCheckFromConfig, check } from './check-schema.js';
import {
  booleanValue,
  mapping,
  multiKeyValidationOptions,
  parsedString,
  unionSchemaByValueType,
} from './value-schemas.js';

const { tcp, http, dns, command, host, server, user, every, timeout, fall } = check.shape;

function isLoopback(named: CheckEndpoint | undefined, url = ''): boolean {
  const endpoint = named ?? (URL.canParse(url) ? endpointOfUrl(new URL(url)) : null);
  return endpoint !== null && loopbackAddresses(endpoint.host) !== null;
}

const outsideCheck = mapping(
  { tcp, http, dns, command, host, server, user, every, timeout, fall },
  'an outside check: a mapping with one of the keys tcp, http, dns or command',
)
  .refine(
    (it) => [it.tcp, it.http, it.dns, it.command].filter((kind) => kind !== undefined).length === 1,
    multiKeyValidationOptions('an outside check needs exactly one of these keys: tcp, http, command, dns'),
  )
  .refine(
    (it) => (it.user === undefined || it.command !== undefined) && (it.host === undefined || it.http !== undefined),
    multiKeyValidationOptions('the key user applies only to a command check, and the key host only to an http check'),
  )
  .refine(
    (it) => (it.server === undefined) === (it.dns === undefined),
    multiKeyValidationOptions(
      'an outside dns check needs both dns and server, as in { dns: example.lan, server: 10.77.0.100 }',
    ),
  )
  .refine(
    (it) => !isLoopback(it.tcp ?? it.server, it.http),
    multiKeyValidationOptions(
      'an outside check runs on the standby nodes, so it must name the address that clients use, such as tcp: 10.77.0.100:443',
    ),
  );

function buildOutsideCheck(written: z.output<typeof outsideCheck>): OutsideCheck {
  const { target, everyMs, timeoutMs, fall } = buildHealthCheckFromConfig(written);
  return { target, everyMs, timeoutMs, fall };
}

const servicePort = parsedString(
  'a port from 1 to 65535, such as 443, 53/udp or 514/udp/no-reply',
  (text): ListedPort | null => {
    const [, digits, suffix = 'tcp'] = /^(\d{1,5})(?:\/(tcp|udp|udp\/no-reply))?$/.exec(text.trim()) ?? [];
    const port = Number(digits);
    if (!(port >= 1 && port <= 65_535)) return null;
    if (suffix === 'udp/no-reply') return { protocol: 'udp', port, needsNoReply: true };
    return { protocol: suffix === 'udp' ? 'udp' : 'tcp', port };
  },
);

export const portsSchema = z
  .array(servicePort, 'a list of ports such as [80, 443, 53/udp]')
  .min(1, 'at least one port')
  .max(64, 'at most 64 ports');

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
