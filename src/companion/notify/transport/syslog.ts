/**
 * Delivers a message to a syslog server (RFC 5424) over UDP (RFC 5426) or TCP (RFC 6587), or to this host's local
 * syslog socket.
 */

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect } from 'node:net';
import { SYSLOG_FACILITIES, type SyslogDestination } from '../../../base/model/notification.js';
import { urlHostWithoutBrackets, parseServerUrl } from '../../../config/values/server-url.js';
import { messageHeadline, truncateText, type NotificationMessage } from '../message.js';
import { lookup, lookupHost } from './host-lookup.js';

const LEVELS = { critical: 2, warning: 4, notice: 5, info: 6 };
const LINE_MAX = 900;
const CLOSE_WAIT_MS = 2000;
/** The `logger` program from util-linux is used because Node cannot write to a Unix datagram socket. */
const LOGGER = '/usr/bin/logger';

export async function send(to: SyslogDestination, message: NotificationMessage, signal: AbortSignal): Promise<void> {
  const { server, facility = 'daemon' } = to;
  const level = message.state === 'over' ? 'notice' : message.severity;
  const text = `${truncateText(messageHeadline(message), LINE_MAX)} (id ${message.id})`;
  if (server.startsWith('/')) {
    const { runNotifyCommand: runToEnd } = await import('../../../host/notify-command.js');
    const priority = `${facility}.${level === 'critical' ? 'crit' : level}`;
    const args = ['--socket', server, '--socket-errors=on', '--size=4096', '--tag=baton', `--priority=${priority}`];
    return runToEnd([LOGGER, ...args], `${text}\n`, {}, signal);
  }
  const url = parseServerUrl('syslog', server)!;
  const { time, sender, event } = message;
  const line = `<${SYSLOG_FACILITIES[facility] * 8 + LEVELS[level]}>1 ${time} ${sender} baton - ${event} - ${text}`;
  return (url.protocol === 'tcp:' ? sendTcp : sendUdp)(
    urlHostWithoutBrackets(url),
    Number(url.port || 514),
    line,
    signal,
  );
}

async function sendUdp(host: string, port: number, line: string, signal: AbortSignal): Promise<void> {
  const { address, family } = (await lookupHost(host))[0]!;
  signal.throwIfAborted();
  const socket = createSocket({ type: family === 6 ? 'udp6' : 'udp4', signal });
  await new Promise<void>((resolve, reject) =>
    socket.on('error', reject).send(line, port, address, (error) => (error ? reject(error) : resolve())),
  );
}

/**
 * Sends the line over TCP and waits for the server to close. Syslog has no acknowledgment, so that is the best sign
 * that the server has read everything. A server need not close, however, and must not get the line again for that.
 */
async function sendTcp(host: string, port: number, line: string, signal: AbortSignal): Promise<void> {
  const socket = connect({ host, port, lookup, signal }).resume();
  socket.once('finish', () => socket.setTimeout(CLOSE_WAIT_MS, () => socket.destroy()));
  await once(socket.end(`${line}\n`), 'close');
}
