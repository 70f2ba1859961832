/** Measures how quickly single parts of baton react. The budgets are loose, and exist to reveal an unintended wait. */
import { setTimeout as sleep } from 'node:timers/promises';
import { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { parseFault } from '../../drivers/scenario/scenario.js';
import { packageRoot } from '../../src/config/version.js';
import { CHROMIUM_PATH, launchBrowser, openPage } from '../companion/console/browser.js';
import { consoleScenario, numberedPackageConfig } from '../companion/console/network.js';
import { Namespace } from '../drivers/linux/inside.js';
import { parseBenchOptions, parseChoiceOption, UsageError, type Bench } from './bench.js';
import { computeSpread } from './figures.js';
import { activeLabs, destroyLab } from './outage.js';
import { formatBenchTable, formatSpread } from './table.js';

interface Latency {
  what: string;
  samplesMs: number[];
  /** The limit of the median. */
  budgetMs: number;
}

/** Prints the result of a module's function. `Namespace.call` does not work in compiled code, such as a benchmark. */
const CALL = `import(process.argv[1]).then(async (exported) => {
  console.log(JSON.stringify(await exported[process.argv[2]](...JSON.parse(process.argv[3]))));
  process.exit();
})`;

function callInNamespace<T>(file: string, name: string, ...args: unknown[]): T {
  const namespace = new Namespace('latency', 'a');
  try {
    const module = new URL(`test/${file}.ts`, packageRoot()).href;
    const loader = new URL('test/drivers/linux/typescript.js', packageRoot()).href;
    return JSON.parse(
      namespace.run(process.execPath, '--import', loader, '-e', CALL, module, name, JSON.stringify(args)),
    ) as T;
  } finally {
    namespace.remove();
  }
}

function netlink(): Latency[] {
  type Samples = Record<'switches' | 'news', number[]>;
  type Dumps = Record<'all' | 'few', { ms: number }>;
  const { switches, news } = callInNamespace<Samples>('drivers/linux/inside/netlink-worker-cases', 'latency', 40);
  const { all, few } = callInNamespace<Dumps>('drivers/linux/inside/tables', 'manyRoutes', 5000);
  return [
    { what: 'move addresses and routes to another interface', samplesMs: switches, budgetMs: 500 },
    { what: 'notice an address that another program added', samplesMs: news, budgetMs: 500 },
    { what: 'list one route beside 5000 (budget: list them all)', samplesMs: [few.ms], budgetMs: all.ms },
  ];
}

function timeouts(): Latency[] {
  const sample = (name: string): number[] => [callInNamespace<number>('bench/timeouts', name)];
  return [
    { what: 'end an HTTP check with a timeout of 100 ms', samplesMs: sample('httpCheck'), budgetMs: 5000 },
    { what: 'read from the third etcd endpoint, within 4 s', samplesMs: sample('etcdRead'), budgetMs: 3900 },
  ];
}

/** Evaluates in a page to the time at which the page shows that an interface of alpha is down. */
const WHEN_SHOWN = `new Promise((resolve, reject) => {
  setTimeout(reject, 60000, 'the console does not show the failure');
  new MutationObserver(() => {
    if (document.querySelector('#nodes [data-key=alpha]').textContent.includes('down (no carrier)')) resolve(Date.now());
  }).observe(document.body, { subtree: true, childList: true, characterData: true });
})`;

async function webConsole(): Promise<Latency[]> {
  if (CHROMIUM_PATH === undefined) throw new UsageError('the part "console" needs chromium');
  const nodes = ['alpha', 'beta', 'gamma'];
  const lab = new NamespacesLab();
  activeLabs.add(lab);
  try {
    const packages = { web: numberedPackageConfig(nodes, 0) };
    await lab.build(consoleScenario(nodes, { console: { listen: '0.0.0.0:7780' }, packages }));
    await Promise.all(nodes.map((node) => lab.startDaemon(node)));
    await sleep(10_000);
    const { stdout } = await lab.runCommand('alpha', ['console', '--json']);
    const { urls } = (JSON.parse(stdout) as { watch: { urls: string[] } }).watch;
    const browser = await launchBrowser(lab.namespaceOf('client'));
    try {
      const pages = await Promise.all(urls.map(async (url) => (await openPage(browser, url)).page));
      for (const page of pages) await page.waitForSelector('#nodes [data-key=alpha]');
      const cutAt = Date.now();
      const seen = Promise.all(pages.map((page) => page.evaluate<number>(WHEN_SHOWN)));
      await lab.injectFault(parseFault('cut alpha.eth0'));
      const slowestMs = Math.max(...(await seen)) - cutAt;
      return [{ what: 'show a pulled cable in the consoles of all nodes', samplesMs: [slowestMs], budgetMs: 1000 }];
    } finally {
      await browser.close();
    }
  } finally {
    await destroyLab(lab);
  }
}

const PARTS: Record<string, () => Latency[] | Promise<Latency[]>> = { netlink, timeouts, console: webConsole };

export const latencyBench: Bench = {
  usage: `[--only ${Object.keys(PARTS).join()}] [--json]`,
  async run(args, log) {
    const { only } = parseBenchOptions(args, { only: { type: 'string' }, json: { type: 'boolean' } });
    const latencies: Latency[] = [];
    for (const part of parseChoiceOption('only', only, Object.keys(PARTS))) {
      log(`measuring ${part}`);
      latencies.push(...(await PARTS[part]!()));
    }
    const rows = latencies.map(({ what, samplesMs, budgetMs }) => [what, budgetMs.toFixed(0), formatSpread(samplesMs)]);
    const late = latencies.filter(({ samplesMs, budgetMs }) => computeSpread(samplesMs)!.median >= budgetMs);
    return {
      figures: { latencies },
      text: formatBenchTable([['time in ms to', 'budget', 'median (range)'], ...rows]),
      missed: late.map(({ what }) => what),
    };
  },
};
