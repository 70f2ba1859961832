/** Translates keepalived's mail alerts into a notification receiver. */

import type { NodeFile } from './node-file.js';
import type { KeepalivedStatement } from './statement.js';

export interface ImportedMail {
  to: string[];
  from: string;
  server: string;
}

/** `parts` lists the instances and sync groups. Returns null if keepalived sends no mail about any of them. */
export function translateMail(file: NodeFile, parts: readonly KeepalivedStatement[]): ImportedMail | null {
  const { globals } = file;
  const lists = file.take(globals, 'notification_email');
  for (const list of lists) file.handled.set(list, false);
  const to = lists.flatMap(({ words, block }) => [...words, ...block.flatMap((it) => [it.keyword, ...it.words])]);
  const from = file.value(globals, 'notification_email_from') ?? `baton@${file.context.cluster.name}`;
  const server = file.last(globals, 'smtp_server', 2);
  const [forAll, forVrrp] = ['smtp_alert', 'smtp_alert_vrrp'].map((it) => file.flag(globals, it));
  const alerting = parts.filter((part) => file.flag(part, 'smtp_alert') ?? forVrrp ?? forAll);
  const [host, port = '25'] = server?.words ?? [];
  const first = lists[0] ?? server ?? alerting[0];
  if (first === undefined) return null;
  if (alerting.length === 0 || host === undefined || to.length === 0) {
    const missing = alerting.length === 0 ? 'smtp_alert' : host === undefined ? 'smtp_server' : 'a recipient';
    file.note(
      first,
      `the mail settings were not imported, because keepalived sends no mail about failovers without ${missing}; to get such mail, add a mail receiver under notify`,
    );
    return null;
  }
  file.note(
    first,
    'the mail settings became a receiver under notify, which reports the events of all packages in its own wording',
  );
  return { to, from, server: `smtp://${host.includes(':') ? `[${host}]` : host}:${port}` };
}
