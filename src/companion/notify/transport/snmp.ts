/** A message as a trap or an inform of SNMPv2c. docs/samples/BATON-MIB.txt describes it. */
import { lookup } from 'node:dns/promises';
import snmp from 'net-snmp';
import type { Snmp } from '../../config/notification.js';
import { headline, shortened, type Message } from '../message.js';

/** Below netSnmpPlaypen, which Net-SNMP leaves to everybody: baton has no enterprise number. */
const BATON = '1.3.6.1.4.1.8072.9999.9999.7789';
const NOTIFICATIONS = { raised: 1, over: 2, happened: 3 };
/** So that a trap fits one Ethernet frame. */
const TEXT_MAX = 600;

export async function send(to: Snmp, message: Message, signal: AbortSignal): Promise<void> {
  const { address, family } = await lookup(to.host);
  signal.throwIfAborted();
  const transport = family === 6 ? 'udp6' : 'udp4';
  // The library sends informs to `trapPort` too.
  const options = { version: snmp.Version2c, transport, trapPort: to.port, timeout: 3000, retries: 1 } as const;
  const session = snmp.createSession(address, to.community, options);
  signal.addEventListener('abort', () => session.close());
  const oid = `${BATON}.0.${NOTIFICATIONS[message.state]}`;
  await new Promise<void>((resolve, reject) => {
    const done = (error: Error | null): void => {
      if (error?.name === 'RequestTimedOutError') reject(new Error('no acknowledgement: is the community right?'));
      else if (error) reject(error);
      else resolve();
    };
    session.on('error', reject);
    if (to.inform) session.inform(oid, varbindsOf(message), done);
    else session.trap(oid, varbindsOf(message), done);
  });
}

/** In the order of the MIB's objects. */
function varbindsOf(message: Message): snmp.Varbind[] {
  const { id, cluster, sender, event, severity, node = '', package: name = '', time, ends = '' } = message;
  const text = shortened(headline(message), TEXT_MAX);
  return [id, cluster, sender, event, severity, text, node, name, time, ends].map((value, i) => ({
    oid: `${BATON}.1.${i + 1}.0`,
    type: snmp.ObjectType.OctetString,
    value: Buffer.from(value),
  }));
}
