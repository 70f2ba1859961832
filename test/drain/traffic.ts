/**
 * A program that runs in a network namespace as a server, as a set of clients, or as both. Each IPC message names one of
 * the `requests` with its arguments, and is answered with the result.
 */

import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer, isIPv4, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

/**
 * - `busy` sends one request after another on a connection.
 * - `idle` sends nothing, and waits for an answer that comes after the move.
 * - `endless` waits for an answer that never comes, and so outlasts the drain.
 * - `udp` sends queries from one port, and each answer takes longer than a plain move lets the old node send.
 * - `new` opens a connection just after the move, for one request.
 */
export type ClientKind = 'busy' | 'idle' | 'endless' | 'udp' | 'new';

/**
 * - `served`: Every request was answered once.
 * - `interrupted`: The connection was reset, or some queries failed and later ones succeeded.
 * - `stuck`: The client was left waiting.
 */
export type Outcome = 'served' | 'interrupted' | 'stuck';

export type TrafficRequests = typeof requests;

const PORT = 7000;
const REQUEST_INTERVAL_MS = 100;
const UDP_ANSWER_MS = 400;
/** A client that has no result this long after `collect` counts as stuck. */
const PATIENCE_MS = 4000;

const ignore = (): void => undefined;
const openUdp = (address: string): UdpSocket => createSocket(isIPv4(address) ? 'udp4' : 'udp6').on('error', ignore);

/** The server's ends of the `idle` connections. */
const waiting: Socket[] = [];
const outcomes = new Map<string, Promise<Outcome>>();
let isFinishing = false;

/** Resolves to true at the next answer, and to false if the connection ends first. */
function nextAnswer(socket: Socket): Promise<boolean> {
  if (socket.destroyed) return Promise.resolve(false);
  return new Promise((resolve) => {
    const onClose = (): void => resolve(false);
    socket.once('close', onClose).once('data', () => {
      socket.off('close', onClose);
      resolve(true);
    });
  });
}

function ask(socket: Socket, kind: ClientKind): Promise<boolean> {
  socket.write(kind);
  return nextAnswer(socket);
}

const open = (address: string): Socket => connect(PORT, address).on('error', ignore);

async function useConnection(socket: Socket, kind: ClientKind): Promise<Outcome> {
  if (kind === 'busy') {
    for (let isLast = false; !isLast; await sleep(REQUEST_INTERVAL_MS)) {
      isLast = isFinishing;
      if (!(await ask(socket, kind))) return isFinishing ? 'stuck' : 'interrupted';
    }
  } else if (!(await nextAnswer(socket))) {
    return isFinishing && kind === 'idle' ? 'stuck' : 'interrupted';
  }
  socket.end();
  return 'served';
}

async function sendQueries(address: string): Promise<Outcome> {
  const answers: number[] = [];
  const socket = openUdp(address).on('message', (bytes) => answers[Number(bytes)]!++);
  for (; !isFinishing; await sleep(REQUEST_INTERVAL_MS)) {
    socket.send(String(answers.push(0) - 1), PORT, address, ignore);
  }
  while (answers.at(-1) === 0) await sleep(REQUEST_INTERVAL_MS);
  return answers.every((count) => count === 1) ? 'served' : 'interrupted';
}

async function askOnce(address: string): Promise<Outcome> {
  const socket = open(address);
  const isAnswered = await ask(socket, 'new');
  socket.end();
  return isAnswered ? 'served' : 'interrupted';
}

const requests = {
  /** Serves TCP on all addresses, and UDP on the given ones. */
  async serve(addresses: string[]): Promise<void> {
    const server = createServer((socket) =>
      socket.on('error', ignore).on('data', (kind) => {
        if (String(kind) === 'idle') waiting.push(socket);
        socket.write('.');
      }),
    );
    await once(server.listen(PORT, '::'), 'listening');
    for (const address of addresses) {
      const socket = openUdp(address).on('message', (bytes, from) => {
        setTimeout(() => socket.send(bytes, from.port, from.address, ignore), UDP_ANSWER_MS);
      });
      await once(socket.bind(PORT, address), 'listening');
    }
  },

  answerIdleClients(): void {
    for (const socket of waiting) socket.write('.');
  },

  /** Starts a client of each kind for each address. A lasting connection has had one answer when this returns. */
  async start(kinds: ClientKind[], addresses: string[]): Promise<void> {
    for (const kind of kinds) {
      for (const address of addresses) {
        const key = `${kind} ${address}`;
        if (kind === 'udp') {
          outcomes.set(key, sendQueries(address));
        } else if (kind === 'new') {
          outcomes.set(key, askOnce(address));
        } else {
          const socket = open(address);
          if (!(await ask(socket, kind))) throw new Error(`The client "${key}" cannot connect: ${socket.errored}`);
          outcomes.set(key, useConnection(socket, kind));
        }
      }
    }
  },

  /** Lets the clients end. From now on, a reset is too late for a client that needed one. */
  finish(): void {
    isFinishing = true;
  },

  /** Returns the outcomes of these kinds of client, by kind and address. */
  async collect(kinds: ClientKind[]): Promise<Record<string, Outcome>> {
    const stuck = sleep(PATIENCE_MS, 'stuck' as const);
    const chosen = [...outcomes].filter(([key]) => kinds.some((kind) => key.startsWith(kind)));
    return Object.fromEntries(
      await Promise.all(chosen.map(async ([key, outcome]) => [key, await Promise.race([outcome, stuck])] as const)),
    );
  },
};

process.on('disconnect', () => process.exit(0));
process.on('message', ([name, ...args]: [keyof TrafficRequests, ...unknown[]]) => {
  const result = (requests[name] as (...given: unknown[]) => unknown)(...args);
  void Promise.resolve(result).then((answer) => process.send!({ result: answer }));
});
