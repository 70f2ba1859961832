import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { portFindings, readUdpSockets } from '../../src/daemon/port-holder.js';

const HEAD = '   sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n';

it('reads both tables of the kernel', () => {
  const v4 = `${HEAD} 3130: 0100007F:1E6D 00000000:0000 07 00000000:00000000 00:00000000 00000000 65534        0 4711 2\n`;
  const v6 = ` 12: 0000000000000000FFFF00000100007F:1E6D 00000000000000000000000000000000:0000 07 0:0 00:0 0 0 0 12 2\n`;
  expect(readUdpSockets(v4, 7789)).toEqual([{ address: '127.0.0.1', uid: 65534, inode: 4711 }]);
  expect(readUdpSockets(v6, 7789)).toHaveLength(1);
  expect(readUdpSockets(v4 + v6, 7788)).toEqual([]);
});

let socket: Socket;
let port: number;
beforeEach(async () => {
  socket = createSocket('udp4').bind(0, '127.0.0.1');
  await once(socket, 'listening');
  ({ port } = socket.address());
});
afterEach(() => void socket.close());

it('names the program that has the port of an address, and not batond', () => {
  const [found, ...others] = portFindings(port, ['127.0.0.1'], () => false);
  expect(found?.text).toContain(`UDP port ${port} is taken by `);
  expect(found?.text).toContain(`(process ${process.pid})`);
  expect(others).toEqual([]);
  expect(portFindings(port, ['127.0.0.1'], (pid) => pid === process.pid)).toEqual([]);
  expect(portFindings(port, ['10.77.0.1'], () => false)).toEqual([]);
});
