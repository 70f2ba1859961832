/** Measures how long clients wait for a server that never answers. `latency.ts` calls these functions in a namespace. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { runCheck } from '../../drivers/agent/check-runner.js';
import { EtcdArbiter } from '../../drivers/arbiter/etcd.js';

/** Returns the URL of a new server, which is silent without a listener. It ends with the process. */
async function serve(listener?: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

export async function httpCheck(): Promise<number> {
  const check = { kind: 'http', url: await serve() } as const;
  const begun = performance.now();
  const { failure } = await runCheck({ kind: 'run-check', id: 1, package: 'web', check, withinMs: 100 });
  assert.equal(failure?.code, 'timed-out');
  return performance.now() - begun;
}

export async function etcdRead(): Promise<number> {
  const endpoints = [await serve(), await serve(), await serve((_, response) => response.end('{"header":{}}'))];
  const etcd = new EtcdArbiter({ cluster: 'shop', arbiter: { kind: 'etcd', endpoints } });
  const begun = performance.now();
  assert.equal((await etcd.ask({ ask: 'read' }, 4000)).outcome, 'missing', 'the third endpoint has no record');
  return performance.now() - begun;
}
