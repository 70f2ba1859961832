/**
 * Decodes LLDP frames (IEEE 802.1AB-2016, clause 8). Any device on the link can send them, so all text is sanitized.
 * The payload is a list of TLVs that begins with the chassis ID, the port ID and the time to live:
 *
 *   type 7 bits · length 9 bits · value
 */

import { formatIp } from '../../base/ip.js';
import type { Ms } from '../../base/time.js';
import type { SwitchPort } from '../reporting/link-status.js';
import { decodeEthernet } from './ethernet.js';
import { MAC_LENGTH, readMac } from './mac.js';
import { hexAt, numberAt } from './octet.js';
import { sanitizeUntrustedText } from './untrusted-text.js';

export const ETHERTYPE_LLDP = 0x88cc;
/** The group address that no bridge forwards, so that the sender is the other end of the cable. */
export const NEAREST_BRIDGE_MAC = '01:80:c2:00:00:0e';

const TLV = {
  end: 0,
  chassisId: 1,
  portId: 2,
  ttl: 3,
  portDescription: 4,
  systemName: 5,
  capabilities: 7,
  managementAddress: 8,
  organization: 127,
} as const;
/** The ID subtypes whose values are not text. */
const CHASSIS_SUBTYPES = { mac: 4, address: 5 };
const PORT_SUBTYPES = { mac: 3, address: 4 };
/** The length of an address by its IANA family number. */
const ADDRESS_LENGTHS: Readonly<Record<number, number>> = { 1: 4, 2: 16 };
/** The capabilities "repeater", "bridge", "access point", "router" and the three kinds of VLAN bridge component. */
const FORWARDING_CAPABILITIES = 0x071e;
const BRIDGE_CAPABILITY = 0x04;
const ACCESS_POINT_CAPABILITY = 0x08;
const TELEPHONE_CAPABILITY = 0x20;
/** The start of the LLDP-MED capabilities (ANSI/TIA-1057), which end with the device type. Types 1 to 3 are endpoints. */
const MED = { prefix: '0012bb01', deviceTypeAt: 6, endpointTypes: [1, 2, 3] };

/** The state machine is compiled without the types of Node.js, but this class is pure. */
declare const TextDecoder: new () => { decode(bytes: Uint8Array): string };
const UTF8 = new TextDecoder();

export interface LldpAdvertisement {
  sourceMac: string;
  neighbor: SwitchPort;
  /** How long the information is valid. It is 0 if the sender is shutting down. */
  ttlMs: Ms;
  /** The sender's port ID. Unlike `neighbor.port`, it is the same in a shutdown frame, which has no description. */
  portId: string;
  /** Whether the sender is a server, a desktop, a telephone or another device that no server is plugged into. */
  isEndStation: boolean;
}

interface Tlv {
  type: number;
  value: Uint8Array;
}

/** Decodes an Ethernet frame. Returns null unless it is a well-formed LLDP frame to the nearest bridge. */
export function decodeLldp(bytes: Uint8Array): LldpAdvertisement | null {
  const frame = decodeEthernet(bytes);
  if (typeof frame === 'string' || frame.etherType !== ETHERTYPE_LLDP) return null;
  if (frame.destination !== NEAREST_BRIDGE_MAC) return null;
  const [chassis, port, ttl, ...optional] = readTlvs(frame.payload) ?? [];
  if (chassis?.type !== TLV.chassisId || port?.type !== TLV.portId) return null;
  if (ttl?.type !== TLV.ttl || ttl.value.length < 2) return null;
  const chassisId = formatId(chassis.value, CHASSIS_SUBTYPES);
  const portId = formatId(port.value, PORT_SUBTYPES);
  if (chassisId === '' || portId === '') return null;
  const valueOf = (wanted: number): Uint8Array =>
    optional.find(({ type }) => type === wanted)?.value ?? Uint8Array.of();
  // A MAC address or an SNMP index is not printed on the switch, and such devices name the port in the description.
  const isPortNamed = port.value[0] !== PORT_SUBTYPES.mac && !/^\d{3,}$/.test(portId);
  const [name, description] = [formatText(valueOf(TLV.systemName)), formatText(valueOf(TLV.portDescription))];
  const shown = isPortNamed ? portId : description || portId;
  const managementAddress = findManagementAddress(optional);
  const isAnonymous = port.value[0] === PORT_SUBTYPES.mac && name === '' && description === '';
  return {
    sourceMac: frame.source,
    neighbor: {
      switch: name || chassisId,
      port: shown,
      chassisId,
      ...(portId !== shown && { portId }),
      ...(description !== '' && description !== shown && { portDescription: description }),
      ...(managementAddress !== undefined && { managementAddress }),
    },
    ttlMs: 1000 * numberAt(ttl.value, 0, 2),
    portId,
    isEndStation: optional.some(isMedEndpoint) || !maySwitch(numberAt(valueOf(TLV.capabilities), 2, 2), isAnonymous),
  };
}

/**
 * A telephone and an access point contain a bridge, but are not a server's switch. Without any `enabled` capabilities,
 * a sender that names neither itself nor its port is taken for a host, because the firmware of NICs sends such frames.
 */
function maySwitch(enabled: number, isAnonymous: boolean): boolean {
  if (enabled === 0) return !isAnonymous;
  if ((enabled & TELEPHONE_CAPABILITY) !== 0) return false;
  return (enabled & FORWARDING_CAPABILITIES) !== 0 && (enabled & ~BRIDGE_CAPABILITY) !== ACCESS_POINT_CAPABILITY;
}

function isMedEndpoint({ type, value }: Tlv): boolean {
  if (type !== TLV.organization || value.length <= MED.deviceTypeAt) return false;
  return hexAt(value, 0, 4) === MED.prefix && MED.endpointTypes.includes(value[MED.deviceTypeAt]!);
}

/** Returns the first IP address. Each TLV begins with a length, an address family and an address. */
function findManagementAddress(tlvs: readonly Tlv[]): string | undefined {
  for (const { type, value } of tlvs) {
    const length = ADDRESS_LENGTHS[value[1] ?? 0];
    if (type !== TLV.managementAddress || length === undefined || value[0] !== length + 1) continue;
    const address = value.subarray(2, 2 + length);
    if (address.length === length && address.some((byte) => byte !== 0)) return formatIp(address);
  }
  return undefined;
}

/** Returns the TLVs before the optional end marker, or null if one is truncated. */
function readTlvs(payload: Uint8Array): Tlv[] | null {
  const tlvs: Tlv[] = [];
  for (let at = 0; at + 2 <= payload.length;) {
    const header = numberAt(payload, at, 2);
    const type = header >> 9;
    if (type === TLV.end) break;
    const end = at + 2 + (header & 0x1ff);
    if (end > payload.length) return null;
    tlvs.push({ type, value: payload.subarray(at + 2, end) });
    at = end;
  }
  return tlvs;
}

/** Formats a chassis or port ID, which is a subtype followed by the value. A binary value is shown in hex. */
function formatId(tlvValue: Uint8Array, subtypes: { mac: number; address: number }): string {
  const [subtype, id] = [tlvValue[0], tlvValue.subarray(1)];
  if (subtype === subtypes.mac && id.length === MAC_LENGTH) return readMac(id, 0);
  if (subtype === subtypes.address && id.length - 1 === ADDRESS_LENGTHS[id[0] ?? 0]) return formatIp(id.subarray(1));
  const isText = /^[^\p{Cc}\ufffd]+\0?$/u.test(UTF8.decode(id));
  return isText ? formatText(id) : sanitizeUntrustedText(hexAt(id, 0, id.length));
}

function formatText(bytes: Uint8Array): string {
  return sanitizeUntrustedText(UTF8.decode(bytes));
}
