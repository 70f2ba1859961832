// The sample application for docs/reference/client-api.md. It continuously reads and places orders, and keeps working
// while the package `shop` moves to another node.
//
// Start the application on a cluster node:
//   node shop-application.mjs http://10.77.0.100:8080
// Then move the package from any node:
//   baton package move shop

import { Agent, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { Baton } from 'baton';

const url = `${process.argv[2] ?? 'http://10.77.0.100:8080'}/orders`;
const newPool = () => new Agent({ keepAlive: true, timeout: 5000 });
let agent = newPool();

const shop = await new Baton().callsTo('shop', {
  readyWithinMs: 5000,
  before: ({ from, order }) =>
    console.log(order ? `before: ${order} is waiting for this application` : `before: shop has already left ${from}`),
  after({ from, to, cause, planned }) {
    // Replace the connection pool, because its open connections lead to the previous node.
    agent = newPool();
    console.log(`after: from ${from} to ${to}, ${planned ? 'planned' : 'not planned'} (${cause})`);
  },
});

async function send(method, body, signal) {
  const response = await new Promise((resolve, reject) =>
    request(url, { method, agent, signal }, resolve).on('error', reject).end(body),
  );
  const answer = await text(response);
  if (response.statusCode !== 200) {
    throw new Error(`${response.statusCode} ${answer}`);
  }
  return answer;
}

async function keepDoing(what, call) {
  for (let n = 1; ; n++) {
    console.log(`${what} ${n}: ${await call(n).catch((error) => `ERROR ${error.message}`)}`);
    await sleep(20);
  }
}

// A read is safe to retry, but an order must not be sent twice.
keepDoing('read', () => shop.repeatable((signal) => send('GET', '', signal)));
keepDoing('order', (n) => shop.once((signal) => send('POST', `order ${n}`, signal)));
