/** `npm run test:soak`: injects random faults into two Debian servers that run baton with its defaults. See docs/internals/soak-test.md. */

import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Random } from '../../drivers/simulator/random.js';
import { PackagingError } from '../../packaging/packaging-error.js';
import { requireTools } from '../../packaging/tools.js';
import { pick, shuffled } from '../../src/simulation/explorer/sampling.js';
import { hasSystemd } from '../daemon/systemd.js';
import { buildDeb, debianRoot } from '../deb/root.js';
import { asRoot } from '../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { judgeAgreement } from './agreement.js';
import { SOAK_FAULTS } from './faults.js';
import { judgeSoakRun, seconds } from './judge.js';
import { SoakLab } from './lab.js';
import { parseOptions, type SoakOptions } from './options.js';
import { outageText, formatDowntime, formatSoakReport } from './report.js';
import { DEBIAN_PACKAGES, setUpSoakServers } from './setup.js';
import { mustBeReported } from './uptime-agreement.js';

const printed: string[] = [];

/** Prints a line with the time of day, so that it can be matched with the servers' system journals, which use UTC. */
function log(text: string): void {
  printed.push(`${new Date().toISOString().slice(11, 21)} ${text}`);
  console.log(printed.at(-1));
}

async function injectFault(lab: SoakLab, name: string, random: Random): Promise<void> {
  const { inject, ...fault } = SOAK_FAULTS[name]!;
  const { history } = lab.recorder;
  const node = fault.service ? lab.recorder.lastAnsweringNode(fault.service)! : pick(random, lab.machines).name;
  const injected = { ...fault, at: lab.now(), name, node };
  history.faults.push(injected);
  log(`${name} on ${node} at ${seconds(injected.at)} s`);
  const machine = lab.machines.find((candidate) => candidate.name === node)!;
  const detail = await inject({ machine, power: lab.supplies.get(node)!, random });
  if (detail) log(`  ${detail}`);
  await lab.recover();
  for (const outage of judgeSoakRun(history).outages) {
    if (outage.fault === injected) log(`  outage of ${outage.service}: ${outageText(outage)}`);
  }
}

/** Each round injects every selected fault once, in random order. */
async function injectFaults(lab: SoakLab, { minutes, seed, faults }: SoakOptions): Promise<void> {
  const random = new Random(seed);
  const end = lab.now() + minutes * 60_000;
  for (;;) {
    for (const name of shuffled(random, faults)) {
      await sleep(random.unit() * 5000);
      await lab.recover();
      if (lab.now() >= end) return;
      await injectFault(lab, name, random);
    }
  }
}

/** Returns whether the run has passed. */
async function soak(lab: SoakLab, options: SoakOptions): Promise<boolean> {
  const errors: string[] = [];
  try {
    log('Booting and configuring two servers.');
    lab.attachDisks();
    await lab.site.boot();
    log(await setUpSoakServers(lab.site));
    log('Rebooting both servers to start the cluster.');
    await lab.start((node) => log(`  baton fences ${node}`));
    await lab.recover();
    await lab.beginComparison();
    log(`Injecting faults for ${options.minutes} minutes with --seed ${options.seed}.`);
    await injectFaults(lab, options);
    await lab.endComparison();
  } catch (error) {
    errors.push(`the run was aborted: ${(error as Error).message}`);
  }
  await lab.finish();
  const { history, failedRequests, statements } = lab.recorder;
  const verdict = judgeSoakRun(history);
  verdict.violations.unshift(...errors);
  verdict.violations.push(...judgeAgreement(history.outages, statements));
  log(`${history.outages.filter(mustBeReported).length} outages had to be in each node's uptime report.`);
  log(`Finished.\n\n${formatDowntime(failedRequests, statements)}\n\n${formatSoakReport(history, verdict)}`);
  const hasPassed = verdict.violations.length === 0;
  if (!hasPassed || options.logs) {
    const out = options.logs ?? createTempDirectory('soak-logs');
    mkdirSync(out, { recursive: true });
    writeFileSync(join(out, 'run.log'), `${printed.join('\n')}\n`);
    writeFileSync(join(out, 'history.json'), JSON.stringify({ ...history, ...statements }));
    await lab.saveLogs(out);
    console.log(`The logs are in ${out}.`);
  }
  return hasPassed;
}

async function main(): Promise<void> {
  const options = parseOptions(process.argv.slice(2));
  if (!asRoot || !hasSystemd) {
    throw new PackagingError('this test needs root with the right to create namespaces, systemd, and cgroup2');
  }
  requireTools({ mmdebstrap: 'mmdebstrap', losetup: 'mount', perl: 'perl-base', ip: 'iproute2' });
  const folder = createTempDirectory('soak');
  let lab: SoakLab | undefined;
  let cleaning: Promise<void> | undefined;
  const cleanUp = (): Promise<void> =>
    (cleaning ??= Promise.resolve(lab?.remove()).then(() => removeDirectory(folder)));
  const abort = (): void => void cleanUp().finally(() => process.exit(1));
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, abort);
  // The simulated power supplies run from timers, whose errors no caller can catch.
  process.on('uncaughtException', (error) => {
    console.error(error);
    abort();
  });
  try {
    log('Preparing the Debian root and the package.');
    const base = debianRoot('bookworm', DEBIAN_PACKAGES);
    mkdirSync(join(folder, 'shared'));
    copyFileSync(options.deb ?? buildDeb('0.0.1-1', folder), join(folder, 'shared/baton.deb'));
    lab = new SoakLab(base, folder);
    if (!(await soak(lab, options))) process.exitCode = 1;
  } finally {
    await cleanUp();
  }
}

try {
  await main();
} catch (error) {
  console.error(error instanceof PackagingError ? `test:soak: ${error.message}` : error);
  process.exitCode = 1;
}
