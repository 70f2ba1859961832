/**
 * Encodes an operator request that is forwarded to the coordinator, and its response, as JSON (heartbeat parts
 * `request` and `outcome`).
 */

import { isRecord } from '../../base/guards.js';
import { FIELD_TYPES, isClusterRequestName, listRequestFields } from '../io/request-fields.js';
import { AUTHOR_MAX_LENGTH, knownRefusalCode, type OperatorAnswer, type ClusterRequest } from '../request.js';
import { encodeJsonPart, decodeJsonPart } from './json-part.js';

export interface ForwardedRequest {
  /**
   * The request's ID within one run of the forwarding daemon. Together with the node name and the ID of that run (its
   * incarnation), it identifies the request.
   */
  id: number;
  request: ClusterRequest;
  /** The node on which each package was placed at the time of the request, as far as the forwarding node knew. */
  at: Record<string, string>;
}

export interface ForwardedResponse {
  /** The ID of the forwarded request that this response answers. */
  id: number;
  /** The ID of the daemon run that forwarded the request. */
  incarnation: string;
  answer: OperatorAnswer;
}

/** Encodes a forwarded request. Returns null if it does not fit in one heartbeat part. */
export function encodeForwardedRequest(forwarded: ForwardedRequest): Uint8Array | null {
  // The author is omitted if there is no room for it. The forwarding node has already logged it.
  return (
    encodeJsonPart(forwarded) ?? encodeJsonPart({ ...forwarded, request: { ...forwarded.request, by: undefined } })
  );
}

/** This many package names always fit in one part. */
const STOPS_KEPT = 8;

/** Encodes a response. If it is too long, its data is dropped first and then its text is truncated. */
export function encodeForwardedResponse({ id, incarnation, answer }: ForwardedResponse): Uint8Array {
  const why = !answer.ok && answer.why !== undefined ? { why: answer.why } : {};
  // The warning of a dry run must not be lost with the rest of the data.
  const stops =
    isRecord(answer.data) && Array.isArray(answer.data['stops']) && answer.data['stops'].slice(0, STOPS_KEPT);
  const plain: OperatorAnswer = answer.ok
    ? { ok: true, text: answer.text, ...(stops && { data: { stops } }) }
    : { ok: false, code: answer.code, text: answer.text, ...why };
  for (let length = plain.text.length; ; length = Math.floor(length / 2)) {
    const short = length < plain.text.length ? { ...plain, text: `${plain.text.slice(0, length)}…` } : plain;
    const bytes =
      (length === plain.text.length ? encodeJsonPart({ id, incarnation, answer }) : null) ??
      encodeJsonPart({ id, incarnation, answer: short });
    if (bytes !== null) return bytes;
  }
}

/** Decodes a forwarded request. Returns null if it is malformed. */
export function decodeForwardedRequest(bytes: Uint8Array): ForwardedRequest | null {
  const value = decodeJsonPart(bytes);
  if (!isRecord(value) || !isId(value['id']) || !isRecord(value['at'])) return null;
  const { id, at } = value;
  const request = parseClusterRequest(value['request']);
  if (request === null || !Object.values(at).every((node) => typeof node === 'string')) return null;
  return { id, request, at: at as Record<string, string> };
}

/** Decodes the response to a forwarded request. Returns null if it is malformed. */
export function decodeForwardedResponse(bytes: Uint8Array): ForwardedResponse | null {
  const value = decodeJsonPart(bytes);
  if (!isRecord(value) || !isId(value['id']) || typeof value['incarnation'] !== 'string') return null;
  const { id, incarnation, answer } = value;
  if (!isRecord(answer) || typeof answer['text'] !== 'string') return null;
  const { ok, text, why, data } = answer;
  if (ok === true) return { id, incarnation, answer: data === undefined ? { ok, text } : { ok, text, data } };
  if (ok !== false || (why !== undefined && why !== 'no-quorum')) return null;
  const code = knownRefusalCode(answer);
  return { id, incarnation, answer: why === undefined ? { ok, code, text } : { ok, code, text, why } };
}

/** Validates a value as a cluster request and keeps only the allowed fields. Returns null if it is not a valid request. */
export function parseClusterRequest(value: unknown): ClusterRequest | null {
  if (!isRecord(value)) return null;
  const { ask, to, by } = value;
  if (!isClusterRequestName(ask)) return null;
  // Reject a request whose `to` is not a string, even if this kind of request does not use `to`.
  if (to !== undefined && typeof to !== 'string') return null;
  const request: Record<string, unknown> = { ask };
  for (const { name, type, isOptional } of listRequestFields(ask)) {
    const field = value[name];
    // A forced start is not forwarded, because the node that received the operator's command has already acted on it.
    if ((name === 'force' && ask === 'cluster-run') || (isOptional && field === undefined)) continue;
    // Unlike the control socket, the wire protocol accepts an infinite duration.
    if (!FIELD_TYPES[type].fits(field) && !(type === 'duration' && field === Infinity)) return null;
    request[name] = field;
  }
  if (typeof by === 'string') request['by'] = by.slice(0, AUTHOR_MAX_LENGTH);
  return request as ClusterRequest;
}

function isId(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}
