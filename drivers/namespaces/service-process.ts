/**
 * `node service-process.js PORT` runs an HTTP server that answers every request with success, as a target for health
 * checks.
 */

import { createServer } from 'node:http';

createServer((_, response) => response.end('well\n')).listen(Number(process.argv[2]), () => console.log('ready'));
