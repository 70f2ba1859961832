/** Usage: first-page.js TOKEN. Prints how long the web console's first page and the metrics take, as JSON. */

const headers = { authorization: `Bearer ${process.argv[2]}` };

async function request(path: string, body?: object): Promise<Response> {
  const init = body && { method: 'POST', body: JSON.stringify(body) };
  const response = await fetch(`http://127.0.0.1:7780/${path}`, { headers, ...init });
  if (!response.ok) throw new Error(`/${path}: ${await response.text()}`);
  return response;
}

async function timeMs(work: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await work();
  return performance.now() - startedAt;
}

/** A browser loads the page, and then asks for the current state and the last five minutes together. */
async function loadFirstPage(): Promise<void> {
  await (await request('')).arrayBuffer();
  const past = { spanMs: 300_000, until: null, widthPx: 800, zoneMs: 0 };
  await Promise.all([
    request('live', { name: 'bench' }).then((response) => response.body!.getReader().read()),
    request('past', past).then((response) => response.arrayBuffer()),
  ]);
}

// The first request also loads the HTTP client.
await request('');
const times = {
  'GET /metrics': await timeMs(async () => (await request('metrics')).arrayBuffer()),
  'first page of the web console': await timeMs(loadFirstPage),
};
process.stdout.write(JSON.stringify(times), () => process.exit(0));
