/** Parses the body of a browser request and validates it field by field. */

import { HOUR_MS, LINK_HISTORY_MAX_MS } from '../../client/link-history.js';
import { HTTP_LIMITS } from './http/limits.js';
import {
  ADMIN_ACTION_KINDS,
  type AdminActionRequest,
  type PathChartRequest,
  type TimelineRequest,
} from './protocol.js';

/** An error that rejects a request. `status` is the HTTP status code, and the message is shown to the user. */
export class HttpError extends Error {
  override readonly name = 'HttpError';
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

export type RequestBody = Readonly<Record<string, unknown>>;

export const MAX_USER_NAME_LENGTH = 40;

/** Parses the request body as a JSON object. Like every function in this file, it throws `HttpError` for invalid input. */
export function parseJsonBody(text: string | null): RequestBody {
  if (text === null) {
    throw new HttpError(413, `The request must have a Content-Length of at most ${HTTP_LIMITS.bodyBytes} bytes.`);
  }
  try {
    const body: unknown = JSON.parse(text);
    if (typeof body === 'object' && body !== null) return body as RequestBody;
  } catch {
    // Invalid JSON is ignored here, because the code below throws the `HttpError` for it.
  }
  throw new HttpError(400, 'The request body must be a JSON object.');
}

/** Returns a field that must be a single line of text, or an empty string if the field is absent. */
export function readTextField(body: RequestBody, field: string, max = 200): string {
  const value = body[field] ?? '';
  if (typeof value === 'string' && value.length <= max && !/\p{Cc}/u.test(value)) return value.trim();
  throw new HttpError(400, `The field "${field}" must be one line of at most ${max} characters.`);
}

export function readNumberField(body: RequestBody, field: string, min: number, max: number): number {
  const value = body[field];
  if (typeof value === 'number' && value >= min && value <= max) return value;
  throw new HttpError(400, `The field "${field}" must be a number from ${min} to ${max}.`);
}

export function parseActionRequest(body: RequestBody): AdminActionRequest {
  const kind = ADMIN_ACTION_KINDS.find((one) => one === body['kind']);
  if (kind === undefined) throw new HttpError(400, `The field "kind" must be one of ${ADMIN_ACTION_KINDS.join(', ')}.`);
  const by = readTextField(body, 'by', MAX_USER_NAME_LENGTH);
  if (by === '') throw new HttpError(400, 'Enter your name first. The event log records who made each change.');
  return {
    kind,
    by,
    name: readTextField(body, 'name'),
    to: readTextField(body, 'to'),
    reason: readTextField(body, 'reason'),
    lasts: readTextField(body, 'lasts'),
  };
}

export function parsePathChartRequest(body: RequestBody): PathChartRequest {
  return {
    path: readTextField(body, 'path'),
    isAll: body['isAll'] === true,
    spanMs: readNumberField(body, 'spanMs', 60_000, LINK_HISTORY_MAX_MS),
    widthPx: readNumberField(body, 'widthPx', 100, 10_000),
    zoneMs: readNumberField(body, 'zoneMs', -24 * HOUR_MS, 24 * HOUR_MS),
  };
}

export function parseTimelineRequest(body: RequestBody): TimelineRequest {
  return {
    spanMs: readNumberField(body, 'spanMs', 1000, HOUR_MS),
    until: body['until'] === null ? null : readNumberField(body, 'until', -HOUR_MS, Number.MAX_SAFE_INTEGER),
    widthPx: readNumberField(body, 'widthPx', 100, 10_000),
    zoneMs: readNumberField(body, 'zoneMs', -24 * HOUR_MS, 24 * HOUR_MS),
    isAll: body['isAll'] === true,
    find: readTextField(body, 'find'),
  };
}
