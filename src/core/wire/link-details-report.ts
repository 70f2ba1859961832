/**
 * Encodes the speed, switch port and bond of one of the sender's NICs, as a JSON heartbeat part. Later versions may add
 * fields. Versions that do not know the part ignore it.
 */

import { isRecord } from '../../base/guards.js';
import type { BondPortStatus, SharedBond } from '../reporting/bond-status.js';
import type { LinkDetails, SwitchPort } from '../reporting/link-status.js';
import { decodeJsonPart, encodeJsonPart } from './json-part.js';
import type { HeartbeatPart } from './part.js';
import { sanitizeUntrustedText } from './untrusted-text.js';

export const LINK_DETAILS_PART_KIND = 11;

export type SharedLinkDetails = LinkDetails & { isActive?: true; bond?: SharedBond };

export const CANDIDATES_MAX = 3;

const OPTIONAL_PORT_FIELDS = ['portId', 'portDescription', 'managementAddress'] as const;
/** A report that does not fit in a part leaves out ever more fields. */
const OMISSIONS = [
  ['portId', 'portDescription'],
  [...OPTIONAL_PORT_FIELDS, 'candidates'],
  ['ports'],
  ['ports', 'neighbor', 'candidates'],
  ['ports', 'neighbor', 'candidates', 'bond'],
];

export function encodeLinkDetailsReport(nic: string, details: SharedLinkDetails): HeartbeatPart | null {
  const report = { nic, ...details };
  let bytes = encodeJsonPart(report);
  for (const omitted of OMISSIONS) bytes ??= encodeJsonPart(without(report, omitted));
  return bytes && { kind: LINK_DETAILS_PART_KIND, bytes };
}

function without(value: unknown, fields: readonly string[]): unknown {
  if (!isRecord(value)) return value;
  const kept = Object.entries(value).filter(([field]) => !fields.includes(field));
  return Object.fromEntries(kept.map(([field, inner]) => [field, without(inner, fields)]));
}

/** Decodes a report, and leaves out invalid fields. Returns null if it names no NIC. */
export function decodeLinkDetailsReport(bytes: Uint8Array): { nic: string; details: SharedLinkDetails } | null {
  const report = decodeJsonPart(bytes);
  if (!isRecord(report) || typeof report['nic'] !== 'string') return null;
  const details: SharedLinkDetails = readDetails(report);
  if (isRecord(report['ports'])) {
    details.ports = Object.fromEntries(
      Object.entries(report['ports']).map(([name, port]) => [sanitizeUntrustedText(name), readDetails(port)]),
    );
  }
  if (report['isActive'] === true) details.isActive = true;
  const bond = readBond(report['bond']);
  if (bond) details.bond = bond;
  return { nic: report['nic'], details };
}

function readDetails(value: unknown): LinkDetails {
  if (!isRecord(value)) return {};
  const { speedMbps, duplex, candidates } = value;
  const neighbor = readSwitchPort(value['neighbor']);
  return {
    ...(typeof speedMbps === 'number' && Number.isSafeInteger(speedMbps) && speedMbps > 0 && { speedMbps }),
    ...((duplex === 'full' || duplex === 'half') && { duplex }),
    ...(neighbor && { neighbor }),
    ...(Array.isArray(candidates) && { candidates: candidates.slice(0, CANDIDATES_MAX).map(text) }),
  };
}

const text = (field: unknown): string => (typeof field === 'string' ? sanitizeUntrustedText(field) : '');

function readSwitchPort(value: unknown): SwitchPort | null {
  if (!isRecord(value)) return null;
  const found: SwitchPort = {
    switch: text(value['switch']),
    port: text(value['port']),
    chassisId: text(value['chassisId']),
  };
  if (Object.values(found).includes('')) return null;
  for (const field of OPTIONAL_PORT_FIELDS) if (text(value[field]) !== '') found[field] = text(value[field]);
  return found;
}

function oneOf<const Code extends string>(value: unknown, codes: readonly Code[]): Code | undefined {
  return codes.find((code) => code === value);
}

/** These names appear in commands that an operator copies into a shell. */
function isDeviceName(value: unknown): value is string {
  return typeof value === 'string' && /^\w[\w.-]{0,14}$/.test(value);
}

function readBond(value: unknown): SharedBond | null {
  if (!isRecord(value)) return null;
  const { name, mode, minLinks, members } = value;
  if (!isDeviceName(name) || !Array.isArray(members)) return null;
  return {
    name,
    mode: oneOf(mode, ['active-backup', 'lacp']) ?? 'other',
    ...(typeof minLinks === 'number' && Number.isSafeInteger(minLinks) && minLinks > 1 && { minLinks }),
    members: members.flatMap((it) => readMember(it) ?? []),
  };
}

function readMember(value: unknown): BondPortStatus | null {
  if (!isRecord(value)) return null;
  const { nic, isOutsideAggregate } = value;
  const state = oneOf(value['state'], ['active', 'backup', 'up', 'down']);
  const health = oneOf(value['health'], ['up', 'untested', 'failed']);
  const reason = oneOf(value['reason'], ['not-aggregated', 'deaf', 'mute', 'unreachable', 'unheard']);
  if (!isDeviceName(nic) || state === undefined) return null;
  return {
    nic,
    state,
    ...(isOutsideAggregate === true && { isOutsideAggregate }),
    ...(health && { health }),
    ...(reason && { reason }),
  };
}
