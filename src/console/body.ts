/** What a browser sends, checked field by field. */
import type { IncomingMessage } from 'node:http';
import { DEED_KINDS, type Deed, type Stretch } from './wire.js';

/** A request that is not served: `status` is that of HTTP, the message is for the watcher. */
export class Rejection extends Error {
  override readonly name = 'Rejection';
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

export type Body = Readonly<Record<string, unknown>>;

const BODY_MAX = 16 * 1024;
const HOUR_MS = 3_600_000;
export const NAME_MAX = 40;

/** Throws Rejection, as all here do. */
export async function bodyOf(request: IncomingMessage): Promise<Body> {
  if (!(Number(request.headers['content-length']) <= BODY_MAX))
    throw new Rejection(413, `a Content-Length of at most ${BODY_MAX} is wanted`);
  let text = '';
  for await (const piece of request.setEncoding('utf8')) text += piece as string;
  try {
    const body: unknown = JSON.parse(text);
    if (typeof body === 'object' && body !== null) return body as Body;
  } catch {
    // Told below.
  }
  throw new Rejection(400, 'a JSON object is wanted');
}

/** One line; empty if it is absent. */
export function textIn(body: Body, field: string, max = 200): string {
  const value = body[field] ?? '';
  if (typeof value === 'string' && value.length <= max && !/\p{Cc}/u.test(value)) return value.trim();
  throw new Rejection(400, `${field}: one line of at most ${max} characters is wanted`);
}

export function numberIn(body: Body, field: string, min: number, max: number): number {
  const value = body[field];
  if (typeof value === 'number' && value >= min && value <= max) return value;
  throw new Rejection(400, `${field}: a number from ${min} to ${max} is wanted`);
}

export function deedIn(body: Body): Deed {
  const kind = DEED_KINDS.find((one) => one === body['kind']);
  if (kind === undefined) throw new Rejection(400, `kind: one of ${DEED_KINDS.join(', ')} is wanted`);
  const by = textIn(body, 'by', NAME_MAX);
  if (by === '') throw new Rejection(400, 'Give your name first: the journal says who did what.');
  return {
    kind,
    by,
    name: textIn(body, 'name'),
    to: textIn(body, 'to'),
    reason: textIn(body, 'reason'),
    lasts: textIn(body, 'lasts'),
  };
}

export function stretchIn(body: Body): Stretch {
  return {
    spanMs: numberIn(body, 'spanMs', 1000, HOUR_MS),
    until: body['until'] === null ? null : numberIn(body, 'until', -HOUR_MS, Number.MAX_SAFE_INTEGER),
    widthPx: numberIn(body, 'widthPx', 100, 10_000),
    zoneMs: numberIn(body, 'zoneMs', -24 * HOUR_MS, 24 * HOUR_MS),
    isAll: body['isAll'] === true,
    find: textIn(body, 'find'),
  };
}
