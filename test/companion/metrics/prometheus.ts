/** Runs a real Prometheus on loopback, which scrapes each daemon's metrics through a separate HTTP server. */

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { stringify } from 'yaml';
import type { Metrics } from '../../../src/companion/metrics/metrics.js';
import { RULES_FILE } from './samples.js';

const TOKEN = 'of-the-test';

export interface PrometheusSeries {
  metric: Record<string, string>;
  value?: [number, string];
  values?: [number, string][];
}

async function listening(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

export class Prometheus {
  /** The metrics of each node, by node name. A node without an entry behaves as if its port were closed. */
  readonly scraped = new Map<string, Metrics>();
  readonly #servers: Server[] = [];
  #process: ChildProcess | undefined;
  #address = '';

  async start(folder: string, nodes: readonly string[]): Promise<void> {
    const targets = await Promise.all(
      nodes.map(async (node) => ({ targets: [await this.#serve(node)], labels: { instance: node } })),
    );
    const job = { job_name: 'baton', authorization: { credentials: TOKEN }, static_configs: targets };
    const global = { scrape_interval: '500ms', evaluation_interval: '500ms' };
    mkdirSync(folder);
    writeFileSync(join(folder, 'config.yml'), stringify({ global, rule_files: [RULES_FILE], scrape_configs: [job] }));
    const probe = createServer();
    this.#address = await listening(probe);
    await once(probe.close(), 'close');
    const flags = ['--config.file=config.yml', '--storage.tsdb.path=data', `--web.listen-address=${this.#address}`];
    this.#process = spawn('prometheus', flags, { cwd: folder, stdio: 'ignore' });
  }

  /** Runs a query. Returns null if Prometheus is not ready yet. */
  async query(path: 'query' | 'query_range', parameters: Record<string, string>): Promise<PrometheusSeries[] | null> {
    const url = `http://${this.#address}/api/v1/${path}?${new URLSearchParams(parameters).toString()}`;
    const answer = await fetch(url).catch(() => null);
    if (answer === null || answer.status === 503) return null;
    if (!answer.ok) throw new Error(`${parameters['query']}: ${await answer.text()}`);
    return ((await answer.json()) as { data: { result: PrometheusSeries[] } }).data.result;
  }

  /** Returns the value of the first series in the query result. */
  async value(query: string): Promise<number> {
    return Number((await this.query('query', { query }))?.[0]?.value?.[1]);
  }

  async stop(): Promise<void> {
    if (this.#process?.kill('SIGKILL')) await once(this.#process, 'exit');
    for (const server of this.#servers) server.close().closeAllConnections();
  }

  #serve(node: string): Promise<string> {
    const server = createServer((request, response) => {
      const metrics = this.scraped.get(node);
      if (metrics === undefined || request.headers.authorization !== `Bearer ${TOKEN}`) request.socket.destroy();
      else void metrics.text().then((text) => response.setHeader('content-type', metrics.contentType).end(text));
    });
    this.#servers.push(server);
    return listening(server);
  }
}
