/** `phone.js ADDRESS SECONDS` calls through a SIP proxy, and sends sound for that time. It exits with 0 if the sound has come back. */

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';

const OWN = '10.77.0.50';
const [proxy, seconds] = [process.argv[2]!, Number(process.argv[3])];
const [signalling, media] = [createSocket('udp4').bind(0), createSocket('udp4').bind(0)];
await Promise.all([once(signalling, 'listening'), once(media, 'listening')]);

function send(method: string, sequence: number, body = ''): void {
  const lines = [
    `${method} sip:echo@${proxy} SIP/2.0`,
    `Via: SIP/2.0/UDP ${OWN}:${signalling.address().port};branch=z9hG4bK${process.pid}${method}`,
    `From: <sip:phone@${OWN}>;tag=1`,
    `To: <sip:echo@${proxy}>`,
    `Call-ID: ${process.pid}`,
    `CSeq: ${sequence} ${method}`,
    'Content-Type: application/sdp',
    `Content-Length: ${body.length}`,
  ];
  signalling.send([...lines, '', body].join('\r\n'), 5060, proxy);
}

let mediaPort: number | undefined;
let echoes = 0;
signalling.on('message', (reply) => {
  const [, port] = /^m=audio (\d+)/m.exec(String(reply)) ?? [];
  if (port === undefined) return;
  mediaPort = Number(port);
  send('ACK', 1);
});
media.on('message', (_, { address }) => (echoes += Number(address === proxy)));

const offer = [
  'v=0',
  `o=- 1 1 IN IP4 ${OWN}`,
  's=-',
  `c=IN IP4 ${OWN}`,
  't=0 0',
  `m=audio ${media.address().port} RTP/AVP 0`,
  '',
];
send('INVITE', 1, offer.join('\r\n'));
for (let sequence = 0; sequence < 50 * seconds; sequence++) {
  const packet = Buffer.alloc(172);
  packet.writeUInt16BE(0x8000, 0);
  packet.writeUInt16BE(sequence, 2);
  if (mediaPort !== undefined) media.send(packet, mediaPort, proxy);
  await sleep(20);
}
send('BYE', 2);
await sleep(100);
process.exit(echoes > 0 ? 0 : 1);
