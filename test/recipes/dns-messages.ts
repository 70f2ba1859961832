/** Builds and reads the few DNS messages that the client and the upstream server of a DNS pair exchange (RFC 1035, section 4.1). */

import type { Socket } from 'node:net';

const HEADER_BYTES = 12;
const TYPE_A = 1;

/** The upstream server has an A record for each name `NUMBER.LABEL.example`. */
export const UPSTREAM_ZONE = 'example';

/** Returns the address of the name that begins with this number. It differs for each, so that a mixed-up answer is noticed. */
export function addressOfNumber(number: number): string {
  return `198.18.${(number >> 8) & 0xff}.${number & 0xff}`;
}

export function encodeQuery(id: number, name: string): Buffer {
  const labels = name.split('.').flatMap((label) => [label.length, ...Buffer.from(label)]);
  return Buffer.from([id >> 8, id & 0xff, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, ...labels, 0, 0, TYPE_A, 0, 1]);
}

const questionEnd = (message: Buffer): number => message.indexOf(0, HEADER_BYTES) + 5;

/** Returns the upstream server's response. It has a record only for an A query whose name begins with a number. */
export function encodeResponse(query: Buffer): Buffer {
  const end = questionEnd(query);
  const number = parseInt(query.toString('latin1', HEADER_BYTES + 1, HEADER_BYTES + 1 + query[HEADER_BYTES]!));
  const hasRecord = query.readUInt16BE(end - 4) === TYPE_A && !Number.isNaN(number);
  const header = [...query.subarray(0, 2), 0x81, 0x80, 0, 1, 0, Number(hasRecord), 0, 0, 0, 0];
  // The record points to the name in the question, and has a TTL of 60 s.
  const record = [...Buffer.from('c00c000100010000003c0004', 'hex'), ...addressOfNumber(number).split('.').map(Number)];
  return Buffer.from([...header, ...query.subarray(HEADER_BYTES, end), ...(hasRecord ? record : [])]);
}

/** Returns the address in a response that consists of one A record, or else a description of the response. */
export function readAnswer(response: Buffer): string {
  const [code, records] = [response[3]! & 0x0f, response.readUInt16BE(6)];
  return code === 0 && records === 1 ? response.subarray(-4).join('.') : `code ${code} with ${records} records`;
}

/** Over TCP, two bytes with its length precede each message. */
export function withLength(message: Buffer): Buffer {
  return Buffer.concat([Buffer.from([message.length >> 8, message.length & 0xff]), message]);
}

export function onTcpMessage(socket: Socket, receive: (message: Buffer) => void): void {
  let pending = Buffer.alloc(0);
  socket.on('data', (piece: Buffer) => {
    pending = Buffer.concat([pending, piece]);
    while (pending.length >= 2 && pending.length >= 2 + pending.readUInt16BE(0)) {
      const end = 2 + pending.readUInt16BE(0);
      receive(pending.subarray(2, end));
      pending = pending.subarray(end);
    }
  });
}
