/** The webhook receiver of the soak test. It runs beside the client, and passes each notification to its parent process. */

import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { monotonicMs } from '../../drivers/namespaces/prober.js';
import { PAGER_PORT } from './setup.js';

process.on('disconnect', () => process.exit());
createServer((request, response) => {
  // A sender that loses power leaves its request unfinished.
  void json(request)
    .then(
      (message) =>
        process.send!({ ...(message as object), at: monotonicMs(), isGrouped: request.url === '/incidents' }),
      () => undefined,
    )
    .finally(() => response.end());
}).listen(PAGER_PORT);
