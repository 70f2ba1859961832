/** Checks the answers that the simulator gives about the result of an import. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { formatAnswer, simulateImport } from '../../../src/cli/setup/keepalived/answers.js';
import { thisHost } from '../../../src/cli/setup/keepalived/host.js';
import { importKeepalived } from '../../../src/cli/setup/keepalived/import.js';
import { parseCluster } from '../../../src/config/parse.js';
import { directoryForSuite } from '../../kit/scoped-directory.js';

const folder = directoryForSuite('answers');

const NODES = ['alpha', 'beta', 'gamma'];

const instance = (more: string, id = 100): string =>
  `vrrp_instance web${id} {\n interface eth0\n virtual_router_id ${id}\n virtual_ipaddress { 10.77.0.${id} }\n ${more}\n}\n`;
const tracking = (weight: number, more: string, line = '/bin/pidof nginx'): string =>
  `vrrp_script up {\n script "${line}"\n weight ${weight}\n}\n${instance(`track_script { up }\n ${more}`)}`;
const pair = (weight: number, more = '', first = 101): string[] =>
  [first, 100].map((priority) => tracking(weight, `priority ${priority}\n ${more}`));
const TRIO = [103, 102, 101].map((priority) => instance(`priority ${priority}`));
const HOOKS = 'notify_master "/bin/systemctl start nginx"\n notify_backup "/bin/systemctl stop nginx"';

/** `files` has the keepalived configuration of each node. */
function imported(files: readonly string[], more = '') {
  const nodes = files.map((_, i) => `  ${NODES[i]}: { public: { primary: eth0, address: 10.77.0.${i + 1}/24 } }`);
  const nets = 'nets: { public: { heartbeat: public, targets: [10.77.0.254] } }';
  const base = `cluster: shop\nkey: /key\n${nets}\nnodes:\n${nodes.join('\n')}\n${more}\n`;
  const paths = files.map((text, i) => {
    writeFileSync(join(folder, `${i}.conf`), text);
    return `${NODES[i]}=${join(folder, `${i}.conf`)}`;
  });
  return importKeepalived(base, parseCluster(base), { files: paths, self: 'alpha', configIds: [] }, thisHost);
}

const NOTHING = /^$/;

test.each([
  { name: 'a weight outweighs the priorities', files: pair(-10), answers: 'yes yes yes' },
  { name: 'a check is required', files: pair(0), answers: 'yes yes yes' },
  {
    name: 'a weight is too small',
    files: pair(-10, '', 150),
    answers: 'no yes yes',
    note: /keeps the highest priority/,
  },
  {
    name: 'the master has priority 255',
    files: pair(-200, '', 255),
    answers: 'no yes yes',
    note: /causes no failover/,
  },
  {
    name: 'the weight of an uplink is too small',
    files: [150, 100].map((priority) => instance(`priority ${priority}\n track_interface { eth1 weight -5 }`)),
    answers: 'no yes yes',
    note: /causes no failover/,
  },
  { name: 'no node preempts', files: pair(-10, 'nopreempt'), answers: 'no yes yes', note: /under nopreempt/ },
  {
    name: 'only the standby preempts, so that keepalived did fail over',
    files: [pair(-10, 'nopreempt')[0]!, pair(-10)[1]!],
    answers: 'no yes yes',
    mustFix: /remove the check's weight/,
  },
  { name: 'there are three servers', files: TRIO, answers: 'no no yes', mustFix: /majority.*--tie-breaker/ },
  {
    name: 'three servers have a tie-breaker',
    files: TRIO,
    more: 'quorum: { arbiter: { baton: { address: 10.77.0.9 } } }',
    answers: 'no yes yes',
  },
  {
    name: 'hooks start and stop the service of a weighted check',
    files: pair(-10, HOOKS),
    answers: 'no yes no',
    mustFix: /^[^\n]*stops nginx on a standby node.*\{ systemd: nginx.service \}$/,
  },
  {
    name: 'hooks start and stop the service of a required check',
    files: pair(0, HOOKS),
    answers: 'no no no',
    mustFix: /stops nginx on a standby node/,
  },
  {
    name: "beta's check tests alpha",
    files: [101, 100].map((priority) => tracking(0, `priority ${priority}`, '/bin/true 10.77.0.1')),
    answers: 'yes no yes',
  },
  {
    name: 'the check stops keepalived',
    files: [101, 100].map((priority) => tracking(0, `priority ${priority}`, 'pidof nginx || killall keepalived')),
    answers: 'unknown yes yes',
  },
  {
    name: 'the script of the check is missing',
    files: [101, 100].map((priority) => tracking(0, `priority ${priority}`, '/bin/sh /missing/check')),
    answers: 'unknown unknown unknown',
  },
  {
    name: 'a notify script is missing, and a weight is too small',
    files: pair(-10, 'notify /missing/notify', 150),
    answers: 'no unknown unknown',
    note: /keeps the highest priority/,
  },
  { name: 'the cluster has one node', files: pair(0).slice(1), answers: 'unknown unknown unknown' },
])('the answers are $answers if $name', async ({ files, more, answers, note, mustFix = NOTHING }) => {
  const found = await simulateImport(imported(files, more), { limitMs: Infinity });
  expect(found.answers.map(({ answer }) => answer).join(' '), found.answers.map(formatAnswer).join('\n')).toBe(answers);
  expect(found.mustFix.join('\n')).toMatch(mustFix);
  expect(found.notes.filter((it) => !found.mustFix.includes(it)).join('\n')).toMatch(note ?? NOTHING);
});

test('packages that behave alike share their answers, and each package of an active/active pair has its own last server', async () => {
  const files = [0, 1].map((node) =>
    [100, 101, 102].map((id) => instance(`priority ${(id + node) % 2 ? 90 : 110}`, id)),
  );
  const { answers } = await simulateImport(imported(files.map((it) => it.join(''))), { limitMs: Infinity });
  expect(answers.filter(({ question }) => question === 'last-server-serves').map(formatAnswer)).toEqual([
    'web100, web102: Does the last server serve? Yes: beta serves after alpha has lost power',
    'web101: Does the last server serve? Yes: alpha serves after beta has lost power',
  ]);
});

test('a simulation that runs out of time leaves the answers unknown, and still reports a stopped service', async () => {
  const { answers, mustFix } = await simulateImport(imported(pair(-10, HOOKS)), { limitMs: 0 });
  expect(answers).toMatchObject(Array(3).fill({ answer: 'unknown', text: 'the simulation did not finish within 0 s' }));
  expect(mustFix).toHaveLength(1);
});
