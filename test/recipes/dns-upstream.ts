/** A program that is the upstream server of a DNS pair, until its standard input ends. It is slow, so that queries are always in progress. */

import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';
import { encodeResponse, onTcpMessage, withLength } from './dns-messages.js';

const ADDRESS = '10.77.0.254';
const DELAY_MS = 200;

const socket = createSocket('udp4').on('message', (query, from) => {
  setTimeout(() => socket.send(encodeResponse(query), from.port, from.address), DELAY_MS);
});
socket.bind(53, ADDRESS);
// dnsmasq forwards a query over TCP if it arrived that way.
createServer((connection) => {
  connection.on('error', () => {});
  onTcpMessage(connection, (query) => setTimeout(() => connection.write(withLength(encodeResponse(query))), DELAY_MS));
}).listen(53, ADDRESS);
process.stdin.resume().on('end', () => process.exit());
