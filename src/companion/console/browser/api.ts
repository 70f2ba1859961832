/** Requests to the node. The token stays in this tab's storage, and leaves the address bar at once. */
import type { Frame } from '../wire.js';

/** The server said no; the message is its own. */
export class Refusal extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

export function hasToken(): boolean {
  if (location.hash.length > 1) {
    keepToken(location.hash);
    history.replaceState(null, '', location.pathname);
  }
  return sessionStorage.getItem('token') !== null;
}

/** `text`: a token, or a whole address with one. */
export function keepToken(text: string): void {
  sessionStorage.setItem('token', encodeURIComponent(text.trim().split('#').at(-1)!));
}

async function post(path: string, body: object, signal?: AbortSignal): Promise<Response> {
  const headers = { authorization: `Bearer ${sessionStorage.getItem('token')}`, 'content-type': 'application/json' };
  const response = await fetch(path, { method: 'POST', headers, body: JSON.stringify(body), signal: signal ?? null });
  if (!response.ok) throw new Refusal(response.status, (await response.text()).trim());
  return response;
}

export async function ask<Answer>(path: string, body: object, signal?: AbortSignal): Promise<Answer> {
  return (await (await post(path, body, signal)).json()) as Answer;
}

/** Ends, or throws, when the connection does. */
export async function* frames(name: string, signal: AbortSignal): AsyncIterable<Frame> {
  const reader = (await post('live', { name }, signal)).body!.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let read = await reader.read(); !read.done; read = await reader.read()) {
    const lines = (rest + read.value).split('\n');
    rest = lines.pop()!;
    for (const line of lines) yield JSON.parse(line) as Frame;
  }
}

export function reasonOf(error: unknown): string {
  return error instanceof Refusal ? error.message : 'The connection to this node is lost.';
}
