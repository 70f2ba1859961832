import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { checkUdpPort, parseUdpSockets } from '../../../src/host/network/port-holder.js';

const HEAD = '   sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n';

it("UDP sockets are parsed from the kernel's IPv4 and IPv6 tables", () => {
  const v4 = `${HEAD} 3130: 0100007F:1E6D 00000000:0000 07 00000000:00000000 00:00000000 00000000 65534        0 4711 2\n`;
  const v6 = ` 12: 0000000000000000FFFF00000100007F:1E6D 00000000000000000000000000000000:0000 07 0:0 00:0 0 0 0 12 2\n`;
  expect(parseUdpSockets(v4, 7789)).toEqual([{ address: '127.0.0.1', uid: 65534, inode: 4711 }]);
  expect(parseUdpSockets(v6, 7789)).toHaveLength(1);
  expect(parseUdpSockets(v4 + v6, 7788)).toEqual([]);
});

let socket: Socket;
let port: number;
beforeEach(async () => {
  socket = createSocket('udp4').bind(0, '127.0.0.1');
  await once(socket, 'listening');
  ({ port } = socket.address());
});
afterEach(() => void socket.close());

it('the port check names another program that holds the heartbeat port, but ignores batond', () => {
  const [found, ...others] = checkUdpPort(port, ['127.0.0.1'], () => false);
  expect(found?.text).toContain(`UDP port ${port} is in use by `);
  expect(found?.text).toContain(`(process ${process.pid})`);
  expect(others).toEqual([]);
  expect(checkUdpPort(port, ['127.0.0.1'], (pid) => pid === process.pid)).toEqual([]);
  expect(checkUdpPort(port, ['10.77.0.1'], () => false)).toEqual([]);
});
