/** The form of `notify`. */
import type { z } from 'zod';
import type { Notification } from './notification.js';
import * as word from './words.js';
import { mapping, oneOrMore, whole } from './words.js';

export const notification = mapping({
  webhook: word.url.optional(),
  mail: mapping({ to: oneOrMore(word.someText), from: word.someText, server: word.someText }).optional(),
  snmp: mapping({
    host: word.someText,
    port: whole(1, 65_535).default(162),
    community: word.someText.default('public'),
  }).optional(),
  exec: word.command.optional(),
}).refine(
  (it) => Object.values(it).filter((value) => value !== undefined).length === 1,
  'exactly one of webhook, mail, snmp and exec',
);

export function composeNotification(written: z.output<typeof notification>): Notification {
  const { webhook, mail, snmp, exec } = written;
  if (webhook !== undefined) return { kind: 'webhook', url: webhook };
  if (mail) return { kind: 'mail', ...mail };
  if (snmp) return { kind: 'snmp', ...snmp };
  return { kind: 'exec', command: exec ?? [] };
}
