/**
 * Encodes and decodes rtnetlink route messages (RTM_NEWROUTE, RTM_DELROUTE, RTM_GETROUTE). See
 * include/uapi/linux/rtnetlink.h and RFC 3549 section 3.1.4.
 */

import type { NextHop, Route } from '../../../src/core/input.js';
import { ipBytesToText } from './address-text.js';
import { requireIpBytes, toAddressFamily, ipVersionOfFamily } from './address.js';
import { readI32, readU16, readU32, writeU16, writeU32 } from './host-order.js';
import {
  readU32Attribute,
  readU8Attribute,
  attribute,
  attributeU32,
  attributeU8,
  decodeAttributes,
  nestedAttribute,
  NetlinkError,
  type NetlinkAttribute,
} from './message.js';

export const RTM_NEWROUTE = 24;
export const RTM_DELROUTE = 25;
export const RTM_GETROUTE = 26;

const RTA_DST = 1;
const RTA_SRC = 2;
export const RTA_OIF = 4;
const RTA_GATEWAY = 5;
const RTA_PRIORITY = 6;
const RTA_PREFSRC = 7;
const RTA_METRICS = 8;
const RTA_MULTIPATH = 9;
const RTA_CACHEINFO = 12;
const RTA_TABLE = 15;
const RTA_VIA = 18;
const RTA_PREF = 20;
const RTA_EXPIRES = 23;
const RTA_PAD = 24;
const RTA_NH_ID = 30;
const RTAX_CC_ALGO = 16;
/** The route flags that can be requested: RTNH_F_PERVASIVE and RTNH_F_ONLINK. The kernel sets the others itself. */
const USER_FLAGS = 0x2 | 0x4;
/** USER_HZ, the time unit of `rta_cacheinfo`. It is the same on every architecture that Node supports. */
const TICKS_PER_S = 100;
/** This flag marks a cached exception for one destination (path MTU or redirect), which is not a configured route. */
const RTM_F_CLONED = 0x200;
const FIXED_HEADER_BYTES = 12;
const NEXT_HOP_HEADER_BYTES = 8;

/** Translates between the names and ifindexes of this network namespace's links. */
export interface InterfaceNameLookup {
  nameOf(ifindex: number): string | undefined;
  indexOf(name: string): number | undefined;
}

/**
 * Decodes a route message. Returns null if it is malformed or is neither IPv4 nor IPv6. `nic` is the first next hop's
 * NIC for a multipath route, and is empty for a route without an interface (blackhole). A link whose name is unknown
 * appears as its ifindex, such as `#12`.
 */
export function decodeRoute(payload: Buffer, names: InterfaceNameLookup): Route | null {
  const family = ipVersionOfFamily(payload[0]);
  if (family === null || payload.length < FIXED_HEADER_BYTES || readU32(payload, 8) & RTM_F_CLONED) return null;
  const route: Route = {
    family,
    destination: prefixText(family, undefined, payload[1] ?? 0),
    table: payload[4] ?? 0,
    protocol: payload[5] ?? 0,
    scope: payload[6] ?? 0,
    type: payload[7] ?? 0,
    tos: payload[3] ?? 0,
    nic: '',
    flags: readU32(payload, 8) & USER_FLAGS,
  };
  for (const found of decodeAttributes(payload, FIXED_HEADER_BYTES)) decodeRouteAttribute(route, found, payload, names);
  if (route.nextHops?.[0]) route.nic = route.nextHops[0].nic;
  return route;
}

function decodeRouteAttribute(
  route: Route,
  found: NetlinkAttribute,
  payload: Buffer,
  names: InterfaceNameLookup,
): void {
  const { value } = found;
  const text = () => ipBytesToText(value) ?? undefined;
  switch (found.type) {
    case RTA_DST:
      route.destination = prefixText(route.family, value, payload[1] ?? 0);
      break;
    case RTA_SRC:
      route.source = prefixText(route.family, value, payload[2] ?? 0);
      break;
    case RTA_OIF:
      route.nic = nameOrIndex(readU32Attribute(value) ?? 0, names);
      break;
    case RTA_GATEWAY:
      assign(route, 'gateway', text());
      break;
    case RTA_VIA:
      assign(route, 'gateway', viaText(value));
      break;
    case RTA_PRIORITY:
      assign(route, 'metric', readU32Attribute(value));
      break;
    case RTA_PREFSRC:
      assign(route, 'preferredSource', text());
      break;
    case RTA_TABLE:
      route.table = readU32Attribute(value) ?? route.table;
      break;
    case RTA_METRICS:
      decodeMetrics(route, value);
      break;
    case RTA_MULTIPATH:
      route.nextHops = decodeNextHops(value, names);
      break;
    case RTA_PREF:
      // Medium preference (0) is the default, so it is treated as absent.
      assign(route, 'preference', readU8Attribute(value) || undefined);
      break;
    case RTA_NH_ID:
      assign(route, 'nextHopId', readU32Attribute(value));
      break;
    case RTA_EXPIRES:
      assign(route, 'expiresS', readU32Attribute(value));
      break;
    case RTA_CACHEINFO:
      if (value.length >= 12 && readI32(value, 8) > 0) route.expiresS = Math.ceil(readI32(value, 8) / TICKS_PER_S);
      break;
    case RTA_PAD:
      break;
    default:
      (route.other ??= {})[found.rawType] = value.toString('hex');
  }
}

function assign<K extends keyof Route>(route: Route, key: K, value: Route[K] | undefined): void {
  if (value !== undefined) route[key] = value;
}

function prefixText(family: 4 | 6, bytes: Buffer | undefined, length: number): string {
  const address = bytes && ipBytesToText(bytes);
  return `${address ?? (family === 4 ? '0.0.0.0' : '::')}/${length}`;
}

function nameOrIndex(ifindex: number, names: InterfaceNameLookup): string {
  return names.nameOf(ifindex) ?? `#${ifindex}`;
}

/** Decodes an RTA_VIA attribute, which holds an address family followed by the address. */
function viaText(value: Buffer): string | undefined {
  return ipBytesToText(value.subarray(2)) ?? undefined;
}

/**
 * Decodes the route metrics. All are u32 values except the congestion control name, which is stored in `other` under
 * the key `8.16`.
 */
function decodeMetrics(route: Route, value: Buffer): void {
  const numeric: Record<string, number> = {};
  for (const { type, value: metric } of decodeAttributes(value)) {
    if (type === RTAX_CC_ALGO) (route.other ??= {})[`${RTA_METRICS}.${type}`] = metric.toString('hex');
    else numeric[type] = readU32Attribute(metric) ?? 0;
  }
  if (Object.keys(numeric).length > 0) route.metrics = numeric;
}

/** Decodes a sequence of struct rtnexthop, each followed by its attributes. */
function decodeNextHops(bytes: Buffer, names: InterfaceNameLookup): NextHop[] {
  const legs: NextHop[] = [];
  for (let at = 0; at + NEXT_HOP_HEADER_BYTES <= bytes.length;) {
    const length = readU16(bytes, at);
    if (length < NEXT_HOP_HEADER_BYTES || at + length > bytes.length) break;
    const leg: NextHop = {
      nic: nameOrIndex(readU32(bytes, at + 4), names),
      flags: (bytes[at + 2] ?? 0) & USER_FLAGS,
      hops: bytes[at + 3] ?? 0,
    };
    for (const { type, rawType, value } of decodeAttributes(bytes.subarray(at, at + length), NEXT_HOP_HEADER_BYTES)) {
      const gateway = type === RTA_GATEWAY ? ipBytesToText(value) : type === RTA_VIA ? viaText(value) : undefined;
      if (gateway) leg.gateway = gateway;
      else (leg.other ??= {})[rawType] = value.toString('hex');
    }
    legs.push(leg);
    at += (length + 3) & ~3;
  }
  return legs;
}

/** Encodes a route. Throws `NetlinkError` with EINVAL for an invalid address, or ENODEV for a NIC that does not exist. */
export function encodeRoute(route: Route, names: InterfaceNameLookup): Buffer[] {
  const { family, metric, preferredSource, metrics, preference, expiresS, nextHops, nextHopId, other } = route;
  const destination = prefixBytes(route.destination, family);
  const source = route.source === undefined ? undefined : prefixBytes(route.source, family);
  const fixed = Buffer.alloc(FIXED_HEADER_BYTES);
  fixed.set([toAddressFamily(family), destination.length, source?.length ?? 0, route.tos]);
  // The header byte can hold only small table numbers, and RTA_TABLE overrides it.
  fixed.set([route.table < 256 ? route.table : 0, route.protocol, route.scope, route.type], 4);
  writeU32(fixed, route.flags, 8);
  const parts = [fixed, attributeU32(RTA_TABLE, route.table)];
  if (destination.length > 0) parts.push(attribute(RTA_DST, destination.bytes));
  if (source) parts.push(attribute(RTA_SRC, source.bytes));
  if (metric !== undefined) parts.push(attributeU32(RTA_PRIORITY, metric));
  if (preferredSource !== undefined) parts.push(attribute(RTA_PREFSRC, requireIpBytes(preferredSource, family)));
  if (nextHopId !== undefined) parts.push(attributeU32(RTA_NH_ID, nextHopId));
  if (nextHops) {
    parts.push(nestedAttribute(RTA_MULTIPATH, encodeNextHops(nextHops, family, names)));
  } else {
    if (route.nic !== '') parts.push(attributeU32(RTA_OIF, indexOrError(route.nic, names)));
    if (route.gateway !== undefined) parts.push(encodeGateway(route.gateway, family));
  }
  const inner = Object.entries(metrics ?? {}).map(([type, value]) => attributeU32(Number(type), value));
  for (const [key, hex] of Object.entries(other ?? {})) {
    const [type = 0, sub] = key.split('.').map(Number);
    if (sub !== undefined) inner.push(attribute(sub, Buffer.from(hex, 'hex')));
    else parts.push(attribute(type, Buffer.from(hex, 'hex')));
  }
  if (inner.length > 0) parts.push(nestedAttribute(RTA_METRICS, inner));
  if (preference) parts.push(attributeU8(RTA_PREF, preference));
  if (expiresS !== undefined) parts.push(attributeU32(RTA_EXPIRES, expiresS));
  return parts;
}

function prefixBytes(text: string, family: 4 | 6): { bytes: Buffer; length: number } {
  const [address = '', length = ''] = text.split('/');
  const bytes = requireIpBytes(address, family);
  if (!/^\d+$/.test(length) || Number(length) > bytes.length * 8) {
    throw new NetlinkError('EINVAL', `${JSON.stringify(text)} does not have a valid IPv${family} prefix length`);
  }
  return { bytes, length: Number(length) };
}

function indexOrError(nic: string, names: InterfaceNameLookup): number {
  const ifindex = names.indexOf(nic);
  if (ifindex === undefined) throw new NetlinkError('ENODEV', `interface ${nic} does not exist`);
  return ifindex;
}

/** Encodes a gateway. One from the other address family is sent as RTA_VIA (RFC 5549). */
function encodeGateway(gateway: string, family: 4 | 6): Buffer {
  const bytes = requireIpBytes(gateway);
  if (bytes.length === (family === 4 ? 4 : 16)) return attribute(RTA_GATEWAY, bytes);
  const via = Buffer.alloc(2);
  writeU16(via, toAddressFamily(bytes.length === 4 ? 4 : 6), 0);
  return attribute(RTA_VIA, Buffer.concat([via, bytes]));
}

function encodeNextHops(legs: NextHop[], family: 4 | 6, names: InterfaceNameLookup): Buffer[] {
  return legs.map((leg) => {
    const fixed = Buffer.alloc(NEXT_HOP_HEADER_BYTES);
    fixed[2] = leg.flags;
    fixed[3] = leg.hops;
    writeU32(fixed, indexOrError(leg.nic, names), 4);
    const parts: Buffer[] = [fixed];
    if (leg.gateway !== undefined) parts.push(encodeGateway(leg.gateway, family));
    for (const [type, hex] of Object.entries(leg.other ?? {})) {
      parts.push(attribute(Number(type), Buffer.from(hex, 'hex')));
    }
    const bytes = Buffer.concat(parts);
    writeU16(bytes, bytes.length, 0);
    return bytes;
  });
}

/**
 * Encodes a route dump request for one family. An `ifindex` of 0 selects all routes. Any other value selects the routes
 * with a next hop on that link, and needs strict checking.
 */
export function encodeRouteDump(family: 4 | 6, ifindex: number): Buffer[] {
  const fixed = Buffer.alloc(FIXED_HEADER_BYTES);
  fixed[0] = toAddressFamily(family);
  return ifindex === 0 ? [fixed] : [fixed, attributeU32(RTA_OIF, ifindex)];
}
