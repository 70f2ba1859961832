/** The entries of `notify` with their names, and the sending of one message to one of them. */
import { basename } from 'node:path';
import { visible } from '../config/characters.js';
import type { Destination, Notification } from '../config/notification.js';
import { serverUrl } from '../config/server-url.js';
import { secretsOfReceiver } from '../daemon/secrets.js';
import type { Ms } from '../input.js';
import { HIDDEN } from '../secret.js';
import { shortened, type Message } from './message.js';
import { Rejected } from './transport/rejected.js';

/** `name`: `webhook hooks.example.com`. It has no secret in it, and stays the same when a password is put right. */
export type Receiver = Notification & { name: string };

export interface Failure {
  /** Without secrets. */
  text: string;
  /** The receiver will never take this message, though it may take others. */
  isFinal: boolean;
}

const ANSWERS_WITHIN_MS: Ms = 15_000;

export function receiversOf(notify: readonly Notification[]): Receiver[] {
  const names = notify.map((it) => `${it.kind} ${placeOf(it)}`);
  return notify.map((it, i) => {
    const before = names.slice(0, i).filter((name) => name === names[i]).length;
    return { ...it, name: before === 0 ? names[i]! : `${names[i]} #${before + 1}` };
  });
}

function placeOf(to: Destination): string {
  switch (to.kind) {
    case 'webhook':
      return new URL(to.url).host;
    case 'mail':
      return to.to.join(', ');
    case 'syslog':
      return to.server.startsWith('/') ? to.server : serverUrl('syslog', to.server)!.host;
    case 'snmp':
      return to.host;
    case 'exec':
      return basename(to.command[0]!);
  }
}

/** One try. Null: the receiver has it. Never throws. */
export async function deliver(
  to: Destination,
  message: Message,
  signal?: AbortSignal,
  withinMs = ANSWERS_WITHIN_MS,
): Promise<Failure | null> {
  const ending = new AbortController();
  const end = (): void => ending.abort();
  const timer = setTimeout(end, withinMs);
  signal?.addEventListener('abort', end);
  const late = new Promise<never>((_, reject) =>
    ending.signal.addEventListener('abort', () => reject(new Error(`no answer within ${withinMs / 1000} s`))),
  );
  try {
    await Promise.race([late, send(to, message, ending.signal)]);
    return null;
  } catch (error) {
    // A host with several addresses fails with one error for each, and no text of its own.
    const { message: text } = (error instanceof AggregateError ? error.errors[0] : error) as Error;
    const open = secretsOfReceiver(to).reduce((rest, secret) => rest.replaceAll(secret, HIDDEN), text);
    return { text: shortened(visible(open.trim()), 300), isFinal: error instanceof Rejected };
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', end);
    end();
  }
}

/** A library is loaded only where its kind of receiver is. Each transport closes what it has opened at `signal`. */
async function send(to: Destination, message: Message, signal: AbortSignal): Promise<void> {
  switch (to.kind) {
    case 'webhook':
      return (await import('./transport/webhook.js')).send(to, message, signal);
    case 'mail':
      return (await import('./transport/mail.js')).send(to, message, signal);
    case 'syslog':
      return (await import('./transport/syslog.js')).send(to, message, signal);
    case 'snmp':
      return (await import('./transport/snmp.js')).send(to, message, signal);
    case 'exec':
      return (await import('./transport/exec.js')).send(to, message, signal);
  }
}
