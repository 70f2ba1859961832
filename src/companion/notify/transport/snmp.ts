/** Delivers a message as an SNMPv2c trap or inform, as defined in docs/samples/BATON-MIB.txt. */

import snmp from 'net-snmp';
import type { SnmpDestination } from '../../../base/model/notification.js';
import { messageHeadline, truncateText, type NotificationMessage } from '../message.js';
import { lookupHost } from './host-lookup.js';

/** The base OID is under netSnmpPlaypen, which Net-SNMP leaves free for anyone, because baton has no enterprise number. */
const BATON_OID = '1.3.6.1.4.1.8072.9999.9999.7789';
const NOTIFICATIONS = { raised: 1, over: 2, happened: 3 };
/** The text is truncated so that a trap fits in one Ethernet frame. */
const TEXT_MAX = 600;

export async function send(to: SnmpDestination, message: NotificationMessage, signal: AbortSignal): Promise<void> {
  const { address, family } = (await lookupHost(to.host))[0]!;
  signal.throwIfAborted();
  const transport = family === 6 ? 'udp6' : 'udp4';
  // The library sends informs to `trapPort` too.
  const options = { version: snmp.Version2c, transport, trapPort: to.port, timeout: 3000, retries: 1 } as const;
  const session = snmp.createSession(address, to.community, options);
  signal.addEventListener('abort', () => session.close());
  const oid = `${BATON_OID}.0.${NOTIFICATIONS[message.state]}`;
  await new Promise<void>((resolve, reject) => {
    const done = (error: Error | null): void => {
      if (error?.name === 'RequestTimedOutError') {
        reject(
          new Error('the SNMP manager did not acknowledge the inform; check the host, the port and the community'),
        );
      } else if (error) {
        reject(error);
      } else {
        resolve();
      }
    };
    session.on('error', reject);
    if (to.inform) session.inform(oid, toVarbinds(message), done);
    else session.trap(oid, toVarbinds(message), done);
  });
}

/** Returns the message's variable bindings, in the order of the MIB's objects. */
function toVarbinds(message: NotificationMessage): snmp.Varbind[] {
  const { id, cluster, sender, event, severity, node = '', package: name = '', time, ends = '' } = message;
  const text = truncateText(messageHeadline(message), TEXT_MAX);
  return [id, cluster, sender, event, severity, text, node, name, time, ends].map((value, i) => ({
    oid: `${BATON_OID}.1.${i + 1}.0`,
    type: snmp.ObjectType.OctetString,
    value: Buffer.from(value),
  }));
}
