/** Encodes the report of a node that was restarted with an edited file: the first 16 bytes of that file's digest. */

import { hexAt, putHex } from './octet.js';
import { PART_KIND, type HeartbeatPart } from './part.js';

const LENGTH = 16;

export function encodeDraftReport(digest: string): HeartbeatPart {
  const bytes = new Uint8Array(LENGTH);
  putHex(bytes, 0, digest, LENGTH);
  return { kind: PART_KIND.draft, bytes };
}

export function reportsDraft({ bytes }: HeartbeatPart, digest: string): boolean {
  return bytes.length >= LENGTH && digest.startsWith(hexAt(bytes, 0, LENGTH));
}
