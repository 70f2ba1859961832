// The server of docs/client.md. It runs as a program of the package `shop` (`exclusive: false`), and tells baton how it is:
//
//   - { service: [/usr/bin/node, /srv/shop/shop-server.mjs, /srv/shop/orders], reportsWithin: 30s }
//
// GET /orders counts the orders in that file, and POST /orders adds one.
import { access, appendFile, constants, readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { Baton } from 'baton';

const [file = 'orders', port = '8080'] = process.argv.slice(2);
await appendFile(file, '');

async function serve(request) {
  if (request.method !== 'POST') return (await readFile(file, 'utf8')).split('\n').length - 1;
  await appendFile(file, `${await text(request)}\n`);
  // An order is stored some time before it is answered. Whoever repeats one that was cut off in between orders twice.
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
      (error) => baton.report('shop', 'degraded', { text: `orders cannot be stored: ${error.code}` }),
    )
    .catch((error) => console.error(`not reported: ${error.message}`));
  await sleep(1000);
}
