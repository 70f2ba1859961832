/**
 * Runs the commands in each role against real daemons, and compares the results with the table in the manual. To update
 * the table, set BATON_GOLDEN=1.
 */

import { execFile } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { describe, expect, onTestFinished, test } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { scenarioSchema } from '../../../drivers/scenario/scenario.js';
import { Control } from '../../../src/client/control.js';
import { lookUpGroupId } from '../../../src/host/group.js';
import { waitUntil } from '../../kit/wait.js';
import type { CommandOutcome } from './run-commands.js';

const PAGE = 'docs/reference/roles.md';
const NOBODY = 65534;
/** These groups exist on every distribution. */
const GROUPS = { group: 'daemon', readGroup: 'bin', agentGroup: 'sys' };
const ROLES = {
  root: null,
  operator: GROUPS.group,
  'read-only': GROUPS.readGroup,
  agent: GROUPS.agentGroup,
  'no role': null,
};
type RoleName = keyof typeof ROLES;

/** These commands have nothing to do with this node's batond. They use test clusters, or run on another host. */
const WITHOUT_ROLES = [
  'arbiter:serve',
  'demo',
  'init',
  'join',
  'scenario:explore',
  'scenario:list',
  'scenario:replay',
  'scenario:run',
];

/** The arguments for each row of the table. They leave the cluster as it is. `OUT` is a folder that anyone may write to. */
const ARGUMENTS: Record<string, string> = {
  'agent:report': 'web ok',
  apply: 'OUT/same.yaml',
  'arbiter:clear': '--dry-run',
  'arbiter:credentials': '--address 10.77.0.9',
  'arbiter:init': '--dry-run',
  'arbiter:set': '10.77.0.9 --no-check --dry-run',
  audit: '--jobs 1',
  check: '',
  'cluster:halt': '--dry-run',
  'cluster:run': '--dry-run',
  console: '',
  'copy:drift': 'web',
  'copy:run': 'web --dry-run',
  'copy:status': '',
  cutover: '--node alpha --dry-run',
  daemon: '--node alpha',
  discover: '--node alpha',
  doctor: '',
  drill: 'web',
  'drill --every': '30d web --dry-run',
  events: '',
  'file:diff': '',
  'file:log': '',
  'file:show': '',
  import: 'OUT/keepalived.conf --node alpha',
  keygen: '--rotate --dry-run',
  'link:lock': 'eth0 --dry-run',
  'link:switch': '--net public --dry-run',
  'link:unlock': 'eth0 --dry-run',
  links: '',
  'links --matrix': '',
  'node:fenced': 'alpha --dry-run',
  'node:halt': 'alpha --dry-run',
  'node:lock': 'alpha --dry-run',
  'node:remove': 'alpha --dry-run',
  'node:run': 'alpha --dry-run',
  'node:unfence': 'alpha --dry-run',
  'node:unlock': 'alpha --dry-run',
  'notify:test': '',
  'package:clear': 'web --dry-run',
  'package:disable': 'web --dry-run',
  'package:enable': 'web --dry-run',
  'package:halt': 'web --dry-run',
  'package:lock': 'web --dry-run',
  'package:move': 'web --dry-run',
  'package:reset-failed': 'web --dry-run',
  'package:start': 'web --dry-run',
  'package:unlock': 'web --dry-run',
  plan: 'OUT/same.yaml',
  report: '',
  rollback: '--dry-run',
  schema: '',
  status: '',
  support: '--out OUT/ROLE.tar.gz',
  surrender: '--dry-run',
  takeover: 'alpha --dry-run',
  test: '--count 1',
  'what-if': '"power-off alpha" --rehearsals 1',
  why: 'web',
};

/** Starts a cluster whose files have the modes of an installation, with a configuration file that only root can read. */
async function startCluster(nodes: string[]): Promise<NamespacesLab> {
  const lab = new NamespacesLab();
  onTestFinished(() => lab.destroy());
  const each = (of: (n: number) => object): object => Object.fromEntries(nodes.map((name, i) => [name, of(i + 1)]));
  const scenario = scenarioSchema.parse({
    title: 'roles',
    topology: {
      switches: ['left'],
      nodes: each(() => ({ eth0: 'left' })),
      clients: { client: { switch: 'left', addresses: ['10.77.0.254/24'] } },
    },
    cluster: {
      ...GROUPS,
      timing: { heartbeat: '100ms', nodeTimeout: '3s', margin: '200ms', pollMisses: 10 },
      nets: { public: { heartbeat: 'public', targets: ['10.77.0.254'], upDelay: '200ms' } },
      nodes: each((n) => ({ public: { primary: 'eth0', address: `10.77.0.${n}/24` } })),
      packages: { web: { nodes, resources: [{ address: '10.77.0.100', net: 'public' }] } },
    },
    steps: [],
    until: '1s',
  });
  await lab.build({ ...scenario, name: 'roles' });
  await Promise.all(nodes.map((node) => lab.startDaemon(node)));
  for (const node of nodes) {
    mkdirSync(lab.pathOf(node, 'baton'));
    for (const folder of ['..', '.', 'run']) chmodSync(lab.pathOf(node, folder), 0o755);
    chmodSync(lab.pathOf(node, 'cluster.yaml'), 0o600);
    await waitUntil('web is running', async () => (await lab.status(node))?.packages[0]?.state === 'running');
  }
  return lab;
}

/** Runs commands in the node's network namespace. The project is mounted there, because its own path may be private. */
async function runAs(lab: NamespacesLab, node: string, role: RoleName, commands: string[]): Promise<CommandOutcome[]> {
  const at = (name: string): string => lab.pathOf(node, name);
  const control = await Control.connect(at('run'));
  const { pid } = await control.status().finally(() => control.close());
  const uid = role === 'root' ? 0 : NOBODY;
  const group = ROLES[role];
  const batch = JSON.stringify({ uid, gids: group === null ? [uid] : [uid, await lookUpGroupId(group)], commands });
  const script = 'mount --rbind . "$0" && cd "$0" && exec "$1" dist/test/daemon/control/run-commands.js "$2"';
  const env = {
    PATH: process.env['PATH'],
    HOME: at('out'),
    BATON_CONFIG: at('cluster.yaml'),
    BATON_RUN_DIR: at('run'),
    BATON_STATE_DIR: at('state'),
  };
  const inside = ['-t', String(pid), '-n', 'unshare', '-m', 'sh', '-c', script, at('baton'), process.execPath, batch];
  const { stdout } = await promisify(execFile)('nsenter', inside, { env, timeout: 200_000 });
  return JSON.parse(stdout) as CommandOutcome[];
}

/** A command must either be refused with an explanation, or succeed, or fail for the same reason as it does for root. */
function tableCell({ code, output }: CommandOutcome, asRoot: CommandOutcome): string {
  if (code === 0) return 'yes';
  if (code > 0 && /^baton: .*(?:as root|only root)/m.test(output)) return 'no';
  return code > 0 && code === asRoot.code && !/For usage|denied|EACCES/.test(output) ? 'yes' : `${code}: ${output}`;
}

const reason = kernelLabUnavailableReason();

describe.skipIf(reason)(`roles on the real kernel ${reason ?? ''}`, () => {
  test('the manual says which commands each role can run', { tags: 'release', timeout: 240_000 }, async () => {
    const rows = Object.keys(ARGUMENTS);
    const { commands: all } = JSON.parse(readFileSync('oclif.manifest.json', 'utf8')) as { commands: object };
    expect([...rows.filter((row) => !row.includes(' ')), ...WITHOUT_ROLES].sort()).toEqual(Object.keys(all).sort());
    const lab = await startCluster(['alpha']);
    const out = lab.pathOf('alpha', 'out');
    mkdirSync(out);
    chmodSync(out, 0o1777);
    writeFileSync(`${out}/same.yaml`, readFileSync(lab.pathOf('alpha', 'cluster.yaml')));
    writeFileSync(
      `${out}/keepalived.conf`,
      'vrrp_instance a {\ninterface eth0\nvirtual_ipaddress {\n10.77.0.101\n}\n}\n',
    );
    const roles = Object.keys(ROLES) as RoleName[];
    const columns = await Promise.all(
      roles.map((role, i) => {
        const commands = rows.map((row) =>
          `${row} ${ARGUMENTS[row]}`.trim().replace('ROLE', `${i}`).replace('OUT', out),
        );
        return runAs(lab, 'alpha', role, commands);
      }),
    );
    const names = rows.map((row) => `\`${row.replace(':', ' ')}\``);
    const permissions = rows.map((_, i) => columns.map((column) => tableCell(column[i]!, columns[0]![i]!)).join(' | '));
    const table = [
      ['Command', ...roles],
      ['---', ...roles.map(() => '---')],
      // Commands with the same permissions share a row.
      ...[...new Set(permissions)].map((cells) => [names.filter((_, i) => permissions[i] === cells).join(', '), cells]),
    ]
      .map((cells) => `| ${cells.join(' | ')} |\n`)
      .join('');
    const inManual = /^\| Command \|.*\n(?:\|.*\n)*/m;
    if (process.env['BATON_GOLDEN']) writeFileSync(PAGE, readFileSync(PAGE, 'utf8').replace(inManual, table));
    expect(table).toBe(inManual.exec(readFileSync(PAGE, 'utf8'))?.[0]);
  });

  test("an operator's drill is reported, and the event logs name the authors of forwarded orders and of apply", async () => {
    const nodes = ['alpha', 'beta', 'gamma'];
    const lab = await startCluster(nodes);
    // Whichever node wins the first election, the coordinator's role then follows the package.
    const [coordinator, node] = ['alpha', 'gamma'];
    await waitUntil('a drill can run', async () => {
      const status = await lab.status(node);
      const isSettled = status?.membership?.coordinator === coordinator && status.alarms.length === 0;
      return isSettled && status.packages[0]!.ready?.ok === true;
    });
    const [drill] = await runAs(lab, node, 'operator', ['drill web --stay 100ms --within 20s']);
    expect(drill!.code, drill!.output).toBe(0);
    const changed = lab.pathOf(node, 'changed.yaml');
    writeFileSync(changed, readFileSync(lab.pathOf(node, 'cluster.yaml'), 'utf8').replace(/^readGroup.*\n/m, ''));
    const [report, apply, events] = await runAs(lab, node, 'root', [
      'report --json',
      `apply ${changed} --no-wait --no-rehearsal`,
      'events',
    ]);
    expect(JSON.parse(report!.output)).toMatchObject({ packages: [{ drills: [{ verdict: 'passed' }] }] });
    expect(events!.output).toContain('Received the request "package move web to alpha" from nobody (uid 65534)');
    expect(events!.output, apply!.output).toMatch(/Received the request "file apply" from .*root/);
    expect(lab.journal().find(({ event }) => event === 'operator')).toMatchObject({
      node: coordinator,
      evidence: { asked: node, by: 'nobody (uid 65534)' },
    });
    await waitUntil('the read-only role is withdrawn', async () => {
      const [status] = await runAs(lab, node, 'read-only', ['status']);
      return status!.output.includes('permission denied');
    });
  });
});
