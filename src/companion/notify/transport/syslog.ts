/** A message as a line for a syslog server (RFC 5424), by UDP (RFC 5426) or TCP (RFC 6587), or for this host's own log. */
import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { connect } from 'node:net';
import { FACILITIES, type Syslog } from '../../config/notification.js';
import { hostOf, serverUrl } from '../../config/server-url.js';
import { headline, shortened, type Message } from '../message.js';

const LEVELS = { critical: 2, warning: 4, notice: 5, info: 6 };
const LINE_MAX = 900;
/** Node cannot write to a datagram socket of the file system. This program is part of util-linux. */
const LOGGER = '/usr/bin/logger';

export async function send(to: Syslog, message: Message, signal: AbortSignal): Promise<void> {
  const { server, facility = 'daemon' } = to;
  const level = message.state === 'over' ? 'notice' : message.severity;
  const text = `${shortened(headline(message), LINE_MAX)} (id ${message.id})`;
  if (server.startsWith('/')) {
    const { runToEnd } = await import('../../daemon/notify-command.js');
    const priority = `${facility}.${level === 'critical' ? 'crit' : level}`;
    const words = ['--socket', server, '--socket-errors=on', '--size=4096', '--tag=baton', `--priority=${priority}`];
    return runToEnd([LOGGER, ...words], `${text}\n`, {}, signal);
  }
  const url = serverUrl('syslog', server)!;
  const { time, sender, event } = message;
  const line = `<${FACILITIES[facility] * 8 + LEVELS[level]}>1 ${time} ${sender} baton - ${event} - ${text}`;
  return (url.protocol === 'tcp:' ? byTcp : byUdp)(hostOf(url), Number(url.port || 514), line, signal);
}

async function byUdp(host: string, port: number, line: string, signal: AbortSignal): Promise<void> {
  const { address, family } = await lookup(host);
  signal.throwIfAborted();
  const socket = createSocket({ type: family === 6 ? 'udp6' : 'udp4', signal });
  await new Promise<void>((resolve, reject) =>
    socket.on('error', reject).send(line, port, address, (error) => (error ? reject(error) : resolve())),
  );
}

/** Syslog has no acknowledgement. That the server closes its side after ours is the best sign that it has read all. */
async function byTcp(host: string, port: number, line: string, signal: AbortSignal): Promise<void> {
  const socket = connect({ host, port, signal }).resume();
  await once(socket.end(`${line}\n`), 'close');
}
