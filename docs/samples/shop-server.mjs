// The sample server for docs/reference/client-api.md. It reports its own health to baton. To run it, add this resource
// to a package named `shop` that has `exclusive: false`:
//
//   - { service: [/usr/bin/node, /srv/shop/shop-server.mjs, /srv/shop/orders], reportsWithin: 30s }
//
// The first argument is the file that stores the orders. GET /orders counts the orders, and POST /orders adds one.

import { access, appendFile, constants, readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { Baton } from 'baton';

const [file = 'orders', port = '8080'] = process.argv.slice(2);
await appendFile(file, '');

async function serve(request) {
  if (request.method !== 'POST') {
    return (await readFile(file, 'utf8')).split('\n').length - 1;
  }
  await appendFile(file, `${await text(request)}\n`);
  // The server stores an order before it responds. A client that retries a request interrupted here would order twice.
  await sleep(50);
  return 'taken';
}

createServer((request, response) => {
  serve(request).then(
    (answer) => response.end(`${answer} on ${process.env.BATON_NODE}`),
    (error) => response.writeHead(500).end(error.message),
  );
}).listen(Number(port));

const baton = new Baton();
for (;;) {
  await access(file, constants.W_OK)
    .then(
      () => baton.report('shop', 'ok'),
      (error) => baton.report('shop', 'degraded', { text: `cannot write to the orders file: ${error.code}` }),
    )
    .catch((error) => console.error(`Could not report the server's health to baton: ${error.message}`));
  await sleep(1000);
}
