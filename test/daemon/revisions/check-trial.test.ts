import { once } from 'node:events';
import { createServer } from 'node:net';
import { afterAll, expect, test } from 'vitest';
import { planConfigChange } from '../../../src/cli/plan.js';
import { parseCluster, parseClusterFile } from '../../../src/config/parse.js';
import { tryNewChecks } from '../../../src/daemon/revisions/check-trial.js';
import { emptyNodeStatus } from '../../cli/bare-status.js';

const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
await once(server, 'listening');
afterAll(() => void server.close());
const PASSING = `{ tcp: ${(server.address() as { port: number }).port} }`;
const passingCommand = (word: string) => `{ command: [/bin/echo, ${word}] }`;
const FAILING = '{ interface: absent0 }';
const ALSO_FAILING = '{ interface: absent1 }';

const fileWith = (checks: string) => `cluster: shop
key: /etc/baton/cluster.key
quorum: none
nets: { public: { heartbeat: public } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
packages: { web: { nodes: [alpha, beta], checks: [${checks}], resources: [{ address: 10.77.0.100, net: public }] } }
`;

test.each([
  ['a mistyped check', PASSING, FAILING, 1, { web: 'old-passes' }],
  ['a changed check of a service that is down', FAILING, ALSO_FAILING, 1, { web: 'both-fail' }],
  ['an added check', PASSING, `${FAILING}, ${PASSING}`, 1, undefined],
  ['a check added before a changed one', passingCommand('old'), `${FAILING}, ${passingCommand('new')}`, 1, undefined],
  ['a corrected check', FAILING, PASSING, 0, undefined],
  ['an unchanged check', FAILING, FAILING, 0, undefined],
])('the trial of %s', async (_, before, after, warnings, failedChecks) => {
  const result = await tryNewChecks(parseCluster(fileWith(before)), parseCluster(fileWith(after)), 'alpha', true);
  expect([result.warnings.length, result.failedChecks]).toEqual([warnings, failedChecks]);
});

test.each([
  { command: 'apply', triesCommands: true, warnings: 1 },
  { command: 'plan', triesCommands: false, warnings: 0 },
])('baton $command tries a new command check: $triesCommands', async ({ triesCommands, warnings }) => {
  const [before, after] = [PASSING, '{ command: [/bin/false] }'].map((it) => parseCluster(fileWith(it)));
  expect((await tryNewChecks(before!, after!, 'alpha', triesCommands)).warnings).toHaveLength(warnings);
});

function plan(text: string, shouldSimulate: boolean, alpha?: string, beta?: string) {
  const verdict = (web?: string) => ({ problems: [], warnings: [], ...(web && { failedChecks: { web } }) });
  const data = { verdicts: { alpha: verdict(alpha), beta: verdict(beta) }, away: [] };
  const control = {
    clusterFile: () => Promise.resolve({ path: 'cluster.yaml', text: fileWith(PASSING) }),
    status: () => Promise.resolve({ status: emptyNodeStatus }),
    file: () => Promise.resolve({ ok: true, text: '', data }),
  };
  const options = { 'run-dir': '', 'state-dir': '/nonexistent', rehearsal: shouldSimulate, triesCommands: true };
  return planConfigChange(control as never, 'cluster.yaml', parseClusterFile(text, 'cluster.yaml'), options);
}

test.each([
  ['old-passes', 'old-passes', ['web']],
  ['old-passes', 'both-fail', ['web']],
  ['old-passes', undefined, undefined],
  ['both-fail', 'both-fail', undefined],
])('with the results %s and %s, the plan has the broken checks %j', async (alpha, beta, broken) => {
  expect((await plan(fileWith(FAILING), false, alpha, beta)).brokenChecks).toEqual(broken);
});
