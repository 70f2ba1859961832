/**
 * An integrator's program, which `packed-kernel.test.ts` copies into an empty project. It reads only codes and fields.
 * Its arguments are the run directories of alpha and beta, and it prints the outcome of each drain as JSON.
 */

import { Baton, type StatusDocument } from '../../src/client/index.js';

declare const process: { argv: string[] };

const NODES = ['alpha', 'beta'];
const clients = process.argv.slice(2).map((runDir) => new Baton({ runDir }));

async function waitFor(isReached: (document: StatusDocument) => boolean): Promise<void> {
  while (!isReached(await clients[0]!.statusDocument())) await new Promise((resolve) => setTimeout(resolve, 200));
}

const isHealthy = ({ severity, packages }: StatusDocument): boolean =>
  severity === 'ok' && packages.every(({ availability }) => availability === 'up');

/** Drains the nodes at the same time, each through its own daemon, and returns them to service. */
async function drain(nodes: string[]): Promise<string[]> {
  await waitFor(isHealthy);
  const answers = await Promise.all(
    nodes.map((node) => clients[NODES.indexOf(node)]!.ask({ ask: 'node-halt', node, safe: true })),
  );
  await waitFor(({ packages }) => packages.every(({ availability }) => availability === 'up'));
  for (const node of nodes) await clients[0]!.ask({ ask: 'node-run', node });
  return answers.map((answer) => (answer.ok ? 'ok' : answer.code)).sort();
}

const outcomes = [await drain(['alpha']), await drain(NODES), await drain([...NODES].reverse())];
await waitFor(isHealthy);
console.log(JSON.stringify(outcomes));
for (const client of clients) client.close();
