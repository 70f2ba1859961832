/** Names the receivers that are configured under `notify`, and sends one message to one receiver. */

import { basename } from 'node:path';
import { backOffDelayMs } from '../../base/back-off.js';
import { REDACTED_PLACEHOLDER } from '../../base/configured/secret.js';
import type { NotifyDestination, Notification } from '../../base/model/notification.js';
import type { Ms } from '../../base/time.js';
import { escapeControlCharacters } from '../../config/reading/characters.js';
import { receiverSecrets } from '../../config/redaction/secrets.js';
import { parseServerUrl } from '../../config/values/server-url.js';
import { describeDeliveryError } from './failure-text.js';
import { truncateText, type NotificationMessage } from './message.js';
import {
  AccessDeniedError,
  MessageRejectedError,
  PartialDeliveryError,
  UnconfirmedDeliveryError,
} from './transport/rejected.js';

/**
 * A configured receiver with its name, such as `webhook hooks.example.com`. The name contains no secret, and stays the
 * same when a password is changed.
 */
export type Receiver = Notification & { name: string };

export interface DeliveryFailure {
  /** The error message, with secrets redacted. */
  text: string;
  /** Whether the receiver will never accept this message, although it may accept others. */
  isFinal: boolean;
  /** Whether the receiver refused this client or its password. */
  isDenied?: true;
  /** Whether the message may have arrived nevertheless. */
  isUnconfirmed?: true;
  /** It is set if some recipients of a mail got it, and lists those of the others that may accept it later. */
  deferred?: string[];
  /** Whether no connection came about, so that the message has certainly not arrived. */
  isUnsent?: true;
  /** The receiver's addresses if the kernel has a route to none of them, or `resolver` if no name server answered. */
  unreachable?: string[] | 'resolver';
}

type SystemError = NodeJS.ErrnoException & { address?: string };

/** A host without an IPv6 address gets the second error. */
const NO_ROUTE = ['ENETUNREACH', 'EADDRNOTAVAIL'];
const ANSWERS_WITHIN_MS: Ms = 15_000;
/** Each stage of SMTP has its own timeout. This limit only ends a session whose server trickles out a reply. */
const MAIL_SESSION_MAX_MS: Ms = 1_800_000;

/** Returns the time limit of an attempt. It grows after timeouts, so that a slow receiver can confirm the message in the end. */
export function attemptTimeoutMs({ kind }: NotifyDestination, earlierTimeouts = 0): Ms {
  return kind === 'mail'
    ? MAIL_SESSION_MAX_MS
    : backOffDelayMs(earlierTimeouts, ANSWERS_WITHIN_MS, 4 * ANSWERS_WITHIN_MS);
}

export function namedReceivers(notify: readonly Notification[]): Receiver[] {
  const names = notify.map((it) => `${it.kind} ${destinationLabel(it)}`);
  return notify.map((it, i) => {
    const before = names.slice(0, i).filter((name) => name === names[i]).length;
    return { ...it, name: before === 0 ? names[i]! : `${names[i]} #${before + 1}` };
  });
}

function destinationLabel(to: NotifyDestination): string {
  switch (to.kind) {
    case 'webhook':
      return new URL(to.url).host;
    case 'mail':
      return to.to.join(', ');
    case 'syslog':
      return to.server.startsWith('/') ? to.server : parseServerUrl('syslog', to.server)!.host;
    case 'snmp':
      return to.host;
    case 'exec':
      return basename(to.command[0]!);
  }
}

/** Makes one delivery attempt. Returns null on success and otherwise the failure, and never throws. */
export async function deliverMessage(
  to: NotifyDestination,
  message: NotificationMessage,
  signal?: AbortSignal,
  withinMs = attemptTimeoutMs(to),
  recipients?: string[],
): Promise<DeliveryFailure | null> {
  const ending = new AbortController();
  const end = (): void => ending.abort();
  const timer = setTimeout(end, withinMs);
  signal?.addEventListener('abort', end);
  const late = new Promise<never>((_, reject) =>
    ending.signal.addEventListener('abort', () =>
      reject(new Error(`the receiver did not respond within ${withinMs / 1000} s`)),
    ),
  );
  try {
    await Promise.race([late, send(to, message, ending.signal, recipients)]);
    return null;
  } catch (error) {
    // A host with several addresses fails with an AggregateError that has one error per address and no message of its
    // own.
    const errors = (error instanceof AggregateError ? error.errors : [error]) as SystemError[];
    const { code } = errors[0]!;
    const text = describeDeliveryError(to, errors[0]!);
    const isUnroutable = errors.every((it) => NO_ROUTE.includes(it.code ?? '') && it.address !== undefined);
    const redacted = receiverSecrets(to).reduce((rest, secret) => rest.replaceAll(secret, REDACTED_PLACEHOLDER), text);
    return {
      text: truncateText(escapeControlCharacters(redacted.trim()), 300),
      isFinal: error instanceof MessageRejectedError,
      ...(error instanceof AccessDeniedError && { isDenied: true }),
      ...(error instanceof UnconfirmedDeliveryError && { isUnconfirmed: true }),
      ...(error instanceof PartialDeliveryError && { deferred: error.deferred }),
      ...(errors.every(({ syscall }) => syscall === 'connect' || syscall === 'getaddrinfo') && { isUnsent: true }),
      ...(isUnroutable && { unreachable: errors.map(({ address }) => address!) }),
      ...(code === 'EAI_AGAIN' && { unreachable: 'resolver' }),
    };
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', end);
    end();
  }
}

/**
 * Sends through the receiver's transport, which is loaded only if it is used. Each transport closes its connections
 * when `signal` is aborted.
 */
async function send(
  to: NotifyDestination,
  message: NotificationMessage,
  signal: AbortSignal,
  recipients?: string[],
): Promise<void> {
  switch (to.kind) {
    case 'webhook':
      return (await import('./transport/webhook.js')).send(to, message, signal);
    case 'mail':
      return (await import('./transport/mail.js')).send(to, message, signal, recipients);
    case 'syslog':
      return (await import('./transport/syslog.js')).send(to, message, signal);
    case 'snmp':
      return (await import('./transport/snmp.js')).send(to, message, signal);
    case 'exec':
      return (await import('./transport/exec.js')).send(to, message, signal);
  }
}
