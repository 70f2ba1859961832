/**
 * Encodes the speed and switch port of one of the sender's NICs, as a JSON heartbeat part. Later versions may add
 * fields. Versions that do not know the part ignore it.
 */
import type { LinkDetails, SwitchPort } from '../link-status.js';
import { decodeJsonPart, encodeJsonPart, isRecord } from './json-part.js';
import type { HeartbeatPart } from './part.js';
import { sanitizeUntrustedText } from './untrusted-text.js';

export const LINK_DETAILS_PART_KIND = 11;

export type SharedLinkDetails = LinkDetails & { isActive?: true };

/** Encodes a report. The ports of a bond are left out if they do not fit in a part. */
export function encodeLinkDetailsReport(nic: string, details: SharedLinkDetails): HeartbeatPart | null {
  const bytes = encodeJsonPart({ nic, ...details }) ?? encodeJsonPart({ nic, ...details, ports: undefined });
  return bytes && { kind: LINK_DETAILS_PART_KIND, bytes };
}

/** Decodes a report, and leaves out invalid fields. Returns null if it names no NIC. */
export function decodeLinkDetailsReport(bytes: Uint8Array): { nic: string; details: SharedLinkDetails } | null {
  const report = decodeJsonPart(bytes);
  if (!isRecord(report) || typeof report['nic'] !== 'string') return null;
  const details: SharedLinkDetails = readDetails(report);
  if (isRecord(report['ports']))
    details.ports = Object.fromEntries(
      Object.entries(report['ports']).map(([name, port]) => [sanitizeUntrustedText(name), readDetails(port)]),
    );
  if (report['isActive'] === true) details.isActive = true;
  return { nic: report['nic'], details };
}

function readDetails(value: unknown): LinkDetails {
  if (!isRecord(value)) return {};
  const { speedMbps, duplex } = value;
  const neighbor = readSwitchPort(value['neighbor']);
  return {
    ...(typeof speedMbps === 'number' && Number.isSafeInteger(speedMbps) && speedMbps > 0 && { speedMbps }),
    ...((duplex === 'full' || duplex === 'half') && { duplex }),
    ...(neighbor && { neighbor }),
  };
}

function readSwitchPort(value: unknown): SwitchPort | null {
  if (!isRecord(value)) return null;
  const text = (field: unknown): string => (typeof field === 'string' ? sanitizeUntrustedText(field) : '');
  const found = { switch: text(value['switch']), port: text(value['port']), chassisId: text(value['chassisId']) };
  return Object.values(found).includes('') ? null : found;
}
