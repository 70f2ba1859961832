/** Pastes the first command that `baton status` prints into a shell, and checks with a real client that service returns. */

import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { runUnchecked } from '../../../drivers/namespaces/shell.js';
import { batonExecutablePath } from '../../../src/config/version.js';
import { withWebSite, type WebSiteFixture } from '../../bench/web-site.js';
import { hasSystemd } from '../../daemon/systemd.js';
import { reasonToSkip, SampleLab } from '../../recipes/sample-lab.js';
import {
  ADDRESS,
  EXCLUSIVE,
  expectAdvice,
  firstCommand,
  NODES,
  OUTAGES,
  outageScenario,
  takeSteps,
  VIRTUAL_IP,
  type Outage,
} from './outages.js';

type Lab = WebSiteFixture['lab'];

const PATIENCE = { timeout: 30_000, interval: 500 };
const SERVER = "require('http').createServer((_, response) => response.end()).listen(80)";

function shell(lab: Lab, node: string, line: string): ReturnType<typeof runUnchecked> {
  const baton = `baton() { '${process.execPath}' '${batonExecutablePath()}' "$@"; }`;
  const env = {
    ...process.env,
    NO_COLOR: '1',
    BATON_CONFIG: lab.pathOf(node, 'cluster.yaml'),
    BATON_RUN_DIR: lab.pathOf(node, 'run'),
  };
  return runUnchecked('ip', ['netns', 'exec', lab.namespaceOf(node), 'sh', '-c', `${baton}; ${line}`], '', env);
}

async function isServed(lab: Lab): Promise<boolean> {
  const curl = ['curl', '-sf', '-m', '1', '--noproxy', '*', `http://${VIRTUAL_IP}/`];
  return (await runUnchecked('ip', ['netns', 'exec', lab.namespaceOf('client'), ...curl])).code === 0;
}

function waitUntilServed(lab: Lab): Promise<void> {
  return vi.waitFor(async () => expect(await isServed(lab)).toBe(true), PATIENCE);
}

async function followAdvice(
  lab: Lab,
  outage: Outage,
  run: (node: string, line: string) => Promise<object>,
): Promise<void> {
  const { on = 'beta' } = outage;
  const output = await vi.waitFor(async () => {
    const { stdout, stderr } = await shell(lab, on, 'baton status');
    expectAdvice(stdout + stderr, outage);
    return stdout + stderr;
  }, PATIENCE);
  await takeSteps(lab, outage.repair);
  expect(await isServed(lab), 'the outage ended by itself').toBe(false);
  if (outage.command === undefined) return;
  const { command, node = on } = firstCommand(output);
  const result = await run(node, command);
  expect(result, JSON.stringify(result)).toMatchObject({ code: 0 });
  await waitUntilServed(lab);
}

describe.skipIf(reasonToSkip('curl'))('the advice of baton status', () => {
  for (const [i, outage] of OUTAGES.entries()) {
    const outcome = outage.command === undefined ? 'names the cause' : 'restores the service';
    test(`${outcome} if ${outage.title}`, { timeout: 120_000, tags: i === 0 ? [] : ['release'] }, async () => {
      const lab = new SampleLab();
      onTestFinished(() => lab.destroy());
      await lab.build(outageScenario(outage.web));
      for (const node of ['alpha', 'beta']) lab.spawn(node, process.execPath, '-e', SERVER);
      await Promise.all(NODES.map((node) => lab.startDaemon(node)));
      lab.begin();
      await lab.waitForOwner(VIRTUAL_IP, 'alpha');
      await waitUntilServed(lab);
      // An exclusive package without a fence agent always reports `no-fencing`, so the cluster is never healthy.
      if (outage.web !== EXCLUSIVE) {
        await lab.waitUntilHealthy(['beta']);
      } else {
        await vi.waitFor(async () => {
          const { ready } = (await lab.status('beta'))!.packages[0]!;
          expect(ready?.blockers).toMatchObject([{ code: 'no-fencing' }]);
        }, PATIENCE);
      }
      await takeSteps(lab, outage.steps);
      await followAdvice(lab, outage, (node, line) => shell(lab, node, line));
    });
  }

  test.skipIf(!hasSystemd)(
    'restarts a unit or a daemon that has stopped on both nodes',
    { timeout: 180_000, tags: 'release' },
    () =>
      withWebSite(async (site) => {
        const start = `${process.execPath} ${site.write('site.cjs', SERVER)}`;
        const unit = site.write(
          'site.service',
          `[Unit]\nDefaultDependencies=no\nBefore=batond.service\n[Service]\nExecStart=${start}\n`,
        );
        await site.build({ checks: [{ command: ['/bin/systemctl', 'is-active', 'site'] }], resources: [ADDRESS] });
        await site.start(
          `(cd /run/systemd/system && cp ${unit} . && mkdir batond.service.wants && ln -s ../site.service batond.service.wants/)`,
        );
        const run = (node: string, line: string): Promise<object> => site.machines.get(node)!.exec('sh', '-c', line);
        for (const [stopped, on, cause, command] of [
          ['site', 'beta', /DOWN: .*health check .* fails/, 'systemctl restart site'],
          ['batond', 'gamma', /batond on alpha is stopped/, 'systemctl start batond'],
          ['batond', 'alpha', /cannot connect to batond/, 'systemctl start batond'],
        ] as const) {
          for (const node of ['beta', 'alpha']) await run(node, `systemctl stop ${stopped}`);
          await followAdvice(site.lab, { title: stopped, steps: [], on, cause, command }, run);
        }
      }),
  );
});
