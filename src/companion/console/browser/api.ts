/**
 * Sends requests to the node. The token is kept in this tab's session storage, and is removed from the address bar
 * immediately.
 */

import type { LiveUpdate } from '../protocol.js';

/** An error response from the server, with the server's own message. */
export class ServerError extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

export function hasToken(): boolean {
  // Any other fragment is the name of a part of the page.
  if (/^#(?:watch|steer)-/.test(location.hash)) {
    storeToken(location.hash);
    history.replaceState(null, '', location.pathname);
  }
  return sessionStorage.getItem('token') !== null;
}

/** Stores the access token. `text` is either the token or a whole URL that contains it. */
export function storeToken(text: string): void {
  sessionStorage.setItem('token', encodeURIComponent(text.trim().split('#').at(-1)!));
}

async function post(path: string, body: object, signal?: AbortSignal): Promise<Response> {
  const headers = { authorization: `Bearer ${sessionStorage.getItem('token')}`, 'content-type': 'application/json' };
  const response = await fetch(path, { method: 'POST', headers, body: JSON.stringify(body), signal: signal ?? null });
  if (!response.ok) throw new ServerError(response.status, (await response.text()).trim());
  return response;
}

export async function postJson<Result>(path: string, body: object, signal?: AbortSignal): Promise<Result> {
  return (await (await post(path, body, signal)).json()) as Result;
}

/** Yields the live updates from the server. It ends when the connection closes, and throws if the connection fails. */
export async function* streamLiveUpdates(name: string, signal: AbortSignal): AsyncIterable<LiveUpdate> {
  const reader = (await post('live', { name }, signal)).body!.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let read = await reader.read(); !read.done; read = await reader.read()) {
    const lines = (rest + read.value).split('\n');
    rest = lines.pop()!;
    for (const line of lines) yield JSON.parse(line) as LiveUpdate;
  }
}

export function requestErrorText(error: unknown): string {
  return error instanceof ServerError ? error.message : 'The connection to this node was lost.';
}
