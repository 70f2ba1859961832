/**
 * `relay-traffic.js` is a server or client for the tests of relayed moves. Each IPC message names one of the `requests`
 * with its arguments, and is answered with the result. A server answers UDP and TCP with its own name.
 */

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer, isIPv4 } from 'node:net';
import { clearInterval, setInterval } from 'node:timers';
import { setTimeout as sleep } from 'node:timers/promises';

const UDP_PORT = 7007;
const SINK_PORT = 7008;
const ignore = () => undefined;
const openUdp = (address) => createSocket(isIPv4(address) ? 'udp4' : 'udp6').on('error', ignore);
const connections = new Map();
const listeners = [];
let streams = [];
let datagramBytes = 0;
let received = [];

/** Resolves with the next answer on the connection, its error code, or `silent`. */
function nextAnswer({ socket, failure }, withinMs) {
  const answer = once(socket, 'data').then(String, ({ code }) => code);
  return Promise.race([failure, answer, sleep(withinMs, 'silent')]);
}

const requests = {
  /** Serves UDP on each address. TCP port 7001 has listeners on these addresses, and port 7002 has a dual-stack one. */
  async serve(name, addresses) {
    const listen = (port, host) => {
      const server = createServer((socket) => socket.on('error', ignore).on('data', () => socket.write(name)));
      listeners.push(server);
      return once(server.listen(port, host), 'listening');
    };
    for (const address of addresses) {
      const socket = openUdp(address);
      socket.on('message', (bytes, from) => socket.send(`${name} ${bytes}`, from.port, from.address, ignore));
      await once(socket.bind(UDP_PORT, address), 'listening');
      await listen(7001, address);
    }
    await listen(7002, '::');
  },

  stopListening() {
    for (const server of listeners) server.close();
  },

  /** Sends a datagram from each address to the corresponding receiver every millisecond. */
  pour(addresses, receivers) {
    addresses.forEach((address, i) => {
      const socket = openUdp(address).bind(0, address);
      setInterval(() => socket.send('.', SINK_PORT, receivers[i], ignore), 1);
    });
  },

  receive(addresses) {
    received = addresses.map(() => 0);
    addresses.forEach((address, i) =>
      openUdp(address)
        .on('message', () => received[i]++)
        .bind(SINK_PORT, address),
    );
  },

  /** Returns how many datagrams each address has received since the last call. */
  countReceived: () => received.splice(0, Infinity, ...received.map(() => 0)),

  /** Sends a numbered datagram to each address every millisecond. */
  startStreams(addresses) {
    streams = addresses.map((address) => {
      const answers = [];
      const socket = openUdp(address).on('message', (bytes) => {
        const [name, number] = String(bytes).split(' ');
        answers[number] += name;
      });
      const timer = setInterval(
        () => socket.send(String(answers.push('') - 1).padEnd(datagramBytes), UDP_PORT, address, ignore),
        1,
      );
      return { answers, socket, timer };
    });
  },

  padDatagrams(bytes) {
    datagramBytes = bytes;
  },

  /** Returns who answered each stream, with repetitions removed. An empty name is a loss, and two names are a duplicate. */
  async endStreams() {
    for (const { timer } of streams) clearInterval(timer);
    for (let i = 0; i < 15 && streams.some(({ answers }) => answers.includes('')); i++) await sleep(20);
    for (const { socket } of streams) socket.close();
    return streams.map(({ answers }) => answers.filter((name, i) => name !== answers[i - 1]));
  },

  /** Sends a request on each of these connections, after opening it if necessary, and returns the answers. */
  ask(targets, withinMs) {
    return Promise.all(
      targets.map((target) => {
        const key = JSON.stringify(target);
        if (!connections.has(key)) {
          const socket = connect(target);
          connections.set(key, {
            socket,
            failure: new Promise((resolve) => socket.on('error', ({ code }) => resolve(code))),
          });
        }
        connections.get(key).socket.write('?');
        return nextAnswer(connections.get(key), withinMs);
      }),
    );
  },

  /** Returns what happens on each connection while the client sends nothing. */
  listen: (targets, withinMs) =>
    Promise.all(targets.map((target) => nextAnswer(connections.get(JSON.stringify(target)), withinMs))),

  /** Closes the connections with a reset, so that their ports can be used again immediately. */
  async abort(targets) {
    for (const key of targets.map((target) => JSON.stringify(target))) {
      await once(connections.get(key).socket.resetAndDestroy(), 'close');
      connections.delete(key);
    }
  },
};

process.on('disconnect', () => process.exit(0));
process.on('message', async ([name, ...args]) => process.send({ result: await requests[name](...args) }));
