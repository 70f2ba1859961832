/** Reboots two nodes one after the other while their service is under load, and counts what clients notice. */

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { LoadBalancerPair, VIRTUAL_IPS } from '../deb/load-balancers.js';
import type { DebianMachine } from '../deb/machine.js';
import type { PairServiceName } from '../deb/pair-services.js';
import type { DebianTestSite } from '../deb/site.js';
import { waitUntil } from '../kit/wait.js';
import type { DownloadCounts } from './downloads.js';
import { activeLabs } from './outage.js';

const FAMILIES = ['ipv4', 'ipv6'] as const;
const WRK_CONNECTIONS = 20;
/** The time under load before each reboot. */
const STEADY_MS = 3000;
/** The clients end by themselves after this time, even if the benchmark was killed. */
const CLIENT_LIFETIME_S = 900;

type Family = (typeof FAMILIES)[number];

export interface RequestCounts {
  requests: number;
  /** The socket errors, timeouts and error responses that wrk reports. */
  errors: number;
}

export interface ClientCounts extends RequestCounts {
  /** The TCP resets that arrived from the virtual IP for open connections. */
  resets: number;
  downloads: DownloadCounts;
}

export interface RebootFigures extends Record<Family, ClientCounts> {
  program: 'baton' | 'keepalived';
  service: PairServiceName;
  /** How long each node took to shut down. */
  shutdownsMs: number[];
}

type StartClient = (...words: string[]) => { child: ChildProcess; output: Promise<string> };
/** Ends the clients, and returns what they saw. */
type StopLoad = () => Promise<Record<Family, ClientCounts>>;

/**
 * Resets of connections that the server has already closed are not counted. After a drain, the new node tickles the
 * connections of its last list, and its kernel resets the answer of a client socket in TIME-WAIT.
 */
const resetRules = (name: string, isFromServer: string): string => `
  counter ${name} {}
  set closed_${name} { type inet_service; size 65536; flags dynamic; }
  chain input_${name} {
    type filter hook input priority 0;
    ${isFromServer} tcp flags & syn == syn delete @closed_${name} { tcp dport }
    ${isFromServer} tcp flags & fin == fin add @closed_${name} { tcp dport }
    ${isFromServer} tcp flags & rst == rst tcp dport != @closed_${name} counter name ${name}
  }`;
const COUNT_RESETS = `table inet resets {
${resetRules('ipv4', `ip saddr ${VIRTUAL_IPS.ipv4}`)}
${resetRules('ipv6', `ip6 saddr ${VIRTUAL_IPS.ipv6}`)}
}`;

/** Extracts the number of requests and the sum of all kinds of errors from the report of wrk. */
function parseWrkReport(report: string): RequestCounts {
  const requests = /(\d+) requests in/.exec(report)?.[1];
  if (requests === undefined) throw new Error(`wrk printed no result: ${report}`);
  const errors = report.match(/(?<=(?:connect|read|write|timeout|responses:) )\d+/g) ?? [];
  return { requests: Number(requests), errors: errors.reduce((sum, count) => sum + Number(count), 0) };
}

/** Starts a program of this folder. The returned function ends its input, and parses its output. */
function startProgram<T>(startClient: StartClient, name: string): () => Promise<Record<Family, T>> {
  const { child, output } = startClient(process.execPath, fileURLToPath(new URL(name, import.meta.url)));
  return async () => {
    child.stdin!.end();
    return JSON.parse(await output) as Record<Family, T>;
  };
}

function startWebLoad(startClient: StartClient, { lan }: DebianTestSite): StopLoad {
  lan.run('nft', COUNT_RESETS);
  const stopDownloads = startProgram<DownloadCounts>(startClient, 'downloads.js');
  const wrks = [VIRTUAL_IPS.ipv4, `[${VIRTUAL_IPS.ipv6}]`].map((host) =>
    startClient('nice', 'wrk', '-t1', `-c${WRK_CONNECTIONS}`, `-d${CLIENT_LIFETIME_S}s`, `http://${host}:80/`),
  );
  return async () => {
    const downloaded = await stopDownloads();
    // The resets are read first, because wrk causes some when it abandons its connections.
    const resets = FAMILIES.map((name) => /packets (\d+)/.exec(lan.run('nft', `list counter inet resets ${name}`))![1]);
    for (const { child } of wrks) child.kill('SIGINT');
    const reports = await Promise.all(wrks.map(({ output }) => output));
    const [ipv4, ipv6] = FAMILIES.map((family, i): ClientCounts => {
      return { ...parseWrkReport(reports[i]!), resets: Number(resets[i]), downloads: downloaded[family] };
    });
    return { ipv4: ipv4!, ipv6: ipv6! };
  };
}

/** Waits until the node could take over, as an operator would before rebooting the other node. */
async function waitUntilStandbyReady(
  program: RebootFigures['program'],
  service: PairServiceName,
  node: DebianMachine,
): Promise<void> {
  const ready =
    program === 'baton'
      ? `baton package move web --to ${node.name} --dry-run`
      : `systemctl is-active keepalived && systemctl is-active ${service}`;
  await waitUntil(`${node.name} is ready`, async () => (await node.tryAsync(ready)).ok);
}

export async function measureRollingReboot(
  program: RebootFigures['program'],
  service: PairServiceName,
  say: (line: string) => void,
): Promise<RebootFigures> {
  const pair = new LoadBalancerPair(program, service);
  const { lan, alpha, beta } = pair.site;
  const clients: ChildProcess[] = [];
  const startClient: StartClient = (...words) => {
    const child = spawn('ip', ['netns', 'exec', lan.name, ...words], { stdio: ['pipe', 'pipe', 'inherit'] });
    clients.push(child);
    return { child, output: text(child.stdout) };
  };
  const lab = {
    async destroy(): Promise<void> {
      await Promise.all(clients.filter((child) => child.kill('SIGKILL')).map((child) => once(child, 'exit')));
      await pair.remove();
    },
  };
  activeLabs.add(lab);
  try {
    await Promise.all(pair.nodes.map((node) => pair.boot(node)));
    const holds = async (node: DebianMachine): Promise<boolean> =>
      (await node.tryAsync(`ip -o address | grep -F ' ${VIRTUAL_IPS.ipv6}/'`)).ok;
    await waitUntil('a node has the addresses', async () => (await holds(alpha)) || holds(beta));
    await sleep(STEADY_MS);
    const order = (await holds(alpha)) ? [alpha, beta] : [beta, alpha];

    const stopLoad = startWebLoad(startClient, pair.site);
    const shutdownsMs: number[] = [];
    for (const [i, node] of order.entries()) {
      await waitUntilStandbyReady(program, service, order[1 - i]!);
      await sleep(STEADY_MS);
      if (!(await holds(node))) throw new Error(`${node.name} does not have the addresses before its reboot`);
      const begun = performance.now();
      await pair.shutDown(node);
      shutdownsMs.push(performance.now() - begun);
      say(`${program}, ${service}: ${node.name} shut down in ${(shutdownsMs[i]! / 1000).toFixed(1)} s`);
      await pair.boot(node);
    }
    await waitUntilStandbyReady(program, service, order[1]!);

    const { ipv4, ipv6 } = await stopLoad();
    const isClean = [ipv4, ipv6].every(({ errors, resets, downloads }) => errors + resets + downloads.broken === 0);
    if (program === 'baton' && !isClean) {
      for (const node of order) say(node.try(`journalctl --output short-precise -u batond -u ${service}`).text);
    }
    return { program, service, shutdownsMs, ipv4, ipv6 };
  } finally {
    activeLabs.delete(lab);
    await lab.destroy();
  }
}
