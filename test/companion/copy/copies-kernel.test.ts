/**
 * Real daemons copy files with real rsync over a real sshd. Each test continues from the state that the previous one
 * left.
 */

import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { batonExecutablePath } from '../../../drivers/namespaces/daemon-process.js';
import { NamespacesLab, kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { namespacePids, signalAll } from '../../../drivers/namespaces/power.js';
import { runUnchecked } from '../../../drivers/namespaces/shell.js';
import { parseFault } from '../../../drivers/scenario/scenario.js';
import { Control } from '../../../src/client/control.js';
import { AdminActions } from '../../../src/companion/console/admin-actions.js';
import type { CompanionContext } from '../../../src/companion/service.js';
import { plainNetwork } from '../../bench/network.js';
import { hasSystemd, processName, IsolatedSystemd } from '../../daemon/systemd.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { waitUntil } from '../../kit/wait.js';
import { privateTmpScript } from './shelter.js';

const NEEDED = { '/usr/bin/rsync': 'rsync', '/usr/sbin/sshd': 'openssh-server', '/usr/bin/ssh': 'openssh-client' };
const missing = Object.entries(NEEDED).find(([path]) => !fs.existsSync(path))?.[1];
const reason = kernelLabUnavailableReason() ?? (missing && `(needs the Debian package ${missing})`);
const NOBODY = 65_534;
const ODD = 'odd \n\\#012 \u001b[2J $(name) ä';

describe.skipIf(reason)(`copies to the standby ${reason ?? ''}`, () => {
  const lab = new NamespacesLab();
  let folder: string;
  let systemd: IsolatedSystemd | undefined;
  const at = (...names: string[]): string => join(folder, ...names);
  /** The directory in which each node sees its own files. Each node sees its own state at `at('state')`. */
  const site = (): string => at("the site's");
  const mounts = (node: string): string =>
    `mount --bind ${at(node)} "${site()}"; mount --bind ${lab.pathOf(node, 'state')} ${at('state')}`;
  const inside = (node: string, script: string): string[] =>
    ['netns', 'exec', lab.namespaceOf(node), 'sh', '-ec'].concat(`${mounts(node)}; ${script}`);
  const places = (node: string): string =>
    `--config ${lab.pathOf(node, 'cluster.yaml')} --run-dir ${lab.pathOf(node, 'run')} --state-dir ${at('state')}`;
  const BATON = `${process.execPath} ${batonExecutablePath()}`;
  const baton = (node: string, words: string, before = ':') =>
    runUnchecked('ip', inside(node, `${before}; exec ${BATON} ${words} ${places(node)}`));

  const write = (node: string, name: string, content: string | Buffer): void => {
    fs.mkdirSync(dirname(at(node, name)), { recursive: true });
    fs.writeFileSync(at(node, name), content);
  };
  const read = (node: string, name: string): string | null =>
    fs.existsSync(at(node, name)) ? fs.readFileSync(at(node, name), 'utf8') : null;
  async function ask<T>(node: string, use: (control: Control) => Promise<T>): Promise<T | undefined> {
    const control = await Control.connect(lab.pathOf(node, 'run')).catch(() => undefined);
    return control && use(control).finally(() => control.close());
  }
  const notes = async (node: string) =>
    (await ask(node, async (control) => {
      const found: string[] = [];
      for await (const { event, cause, evidence } of control.events({ follow: false })) {
        if (event === 'copy') found.push(`${cause}: ${String(evidence?.['text']).replace(site(), 'SITE')}`);
      }
      return found;
    })) ?? [];
  const noted = (node: string, pattern: RegExp) =>
    waitUntil(`${node} notes ${pattern}`, async () => pattern.test((await notes(node)).at(-1) ?? ''));
  const statusOf = async (node: string) => (await ask(node, (control) => control.status()))?.status;
  const hasAlarm = async (node: string) => (await statusOf(node))?.alarms.some(({ what }) => what === 'copy');
  const runsOn = (node: string) =>
    waitUntil(`web runs on ${node}`, async () => {
      const web = (await statusOf(node))?.packages[0];
      return web?.state === 'running' && web.node === node;
    });
  async function move(to: string): Promise<void> {
    await waitUntil(`${to} may have web`, async () => {
      await ask('beta', (control) => control.ask({ ask: 'package-move', package: 'web', to }));
      return (await statusOf('beta'))?.packages[0]?.node === to;
    });
    await runsOn(to);
  }
  function isLocked(node: string, lock = 'lock'): boolean {
    const [job] = fs.readdirSync(lab.pathOf(node, 'state/copy'));
    return spawnSync('flock', ['-n', lab.pathOf(node, `state/copy/${job}/${lock}`), 'true']).status === 1;
  }
  const rsyncsOn = async (node: string) =>
    (await namespacePids(lab.namespaceOf(node))).filter((pid) => processName(pid) === 'rsync');

  /** Creates one SSH key that serves as both host keys and as root's key, and returns the ssh command that uses it. */
  function makeKeys(): string[] {
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', at('the key')]);
    fs.writeFileSync(at('known'), `10.77.0.* ${fs.readFileSync(at('the key.pub'), 'utf8')}`);
    const keys = [`HostKey "${at('the key')}"`, `AuthorizedKeysFile "${at('the key.pub')}"`];
    fs.writeFileSync(at('sshd.conf'), [...keys, 'StrictModes no', 'PidFile none', `SetEnv HOME=${folder}`].join('\n'));
    const options = [`-oUserKnownHostsFile=${at('known')}`, '-oKexAlgorithms=curve25519-sha256'];
    return ['/usr/bin/ssh', '-F', 'none', '-i', at('the key'), ...options];
  }

  async function boot(node: string): Promise<void> {
    for (const name of ['run', 'state']) fs.mkdirSync(lab.pathOf(node, name), { mode: 0o700 });
    const sshd = `mount -t tmpfs none /run; mkdir /run/sshd; exec /usr/sbin/sshd -D -f ${at('sshd.conf')}`;
    spawn('ip', inside(node, sshd), { stdio: 'ignore' });
    const daemon = `${BATON} daemon --node ${node} ${places(node)}`;
    if (node === 'alpha' && hasSystemd) {
      const prepare = `${privateTmpScript([folder, lab.pathOf(node, '..')])}\n${mounts(node)}`;
      systemd = new IsolatedSystemd({ daemon, log: at('log'), namespace: lab.namespaceOf(node), prepare });
      await systemd.booted();
    } else {
      spawn('ip', inside(node, `exec ${daemon}`), { stdio: 'ignore' });
    }
  }

  beforeAll(async () => {
    folder = createTempDirectory('copies');
    for (const path of [site(), at('state'), at('beta')]) fs.mkdirSync(path);
    for (const name of ['index', 'old', 'own/secret', 'access.log', ODD]) write('alpha', name, 'one');
    for (const name of ['own/secret', 'own']) {
      fs.chownSync(at('alpha', name), NOBODY, NOBODY);
      fs.chmodSync(at('alpha', name), 0o700);
    }
    const when = ['/usr/bin/test', '!', '-e', at('deploying')];
    const job = { path: site(), exclude: '*.log', delete: true, every: '1h', bandwidth: '200K', net: 'public', when };
    const resources = [{ address: '10.77.0.100', net: 'public' }];
    const web = { nodes: ['alpha', 'beta'], copy: [{ ...job, ssh: makeKeys() }], resources };
    await lab.build(plainNetwork(['alpha', 'beta', 'gamma'], [], { timing: { nodeTimeout: '2s' }, packages: { web } }));
    await Promise.all([boot('alpha'), boot('beta'), lab.startDaemon('gamma')]);
  });
  afterAll(async () => {
    await systemd?.end();
    for (const node of ['alpha', 'beta']) signalAll(await namespacePids(lab.namespaceOf(node)), 'SIGKILL');
    await lab.destroy();
    removeDirectory(folder);
  });

  test(`the active node copies files to the standby automatically, including other users' files${hasSystemd ? ', under docs/batond.service' : ''}`, async () => {
    await noted('alpha', /./);
    expect(await notes('alpha')).toEqual(['done: copy of SITE (package web): beta was updated (files: 5 new)']);
    expect(['own/secret', ODD, 'access.log'].map((name) => read('beta', name))).toEqual(['one', 'one', null]);
    expect(fs.statSync(at('beta', 'own/secret'))).toMatchObject({ uid: NOBODY, mode: 0o100700 });
  });

  test('a copy dry run lists the changes that the real run then makes', { tags: 'release' }, async () => {
    write('alpha', ODD, 'two');
    fs.rmSync(at('alpha', 'old'));
    write('beta', 'error.log', 'its own');
    const { stdout } = await baton('alpha', 'copy run web --dry-run');
    expect(stdout).toMatch(
      /beta would be updated \(files: 1 changed, 1 deleted\)\n {2}deleted +old\n {2}changed +odd .*\n$/,
    );
    expect(read('beta', 'old')).toBe('one');
    expect(await baton('alpha', 'copy run web')).toMatchObject({ code: 0 });
    expect([ODD, 'old', 'error.log'].map((name) => read('beta', name))).toEqual(['two', null, 'its own']);
  });

  test(
    'nothing is copied from a standby node or from a directory that is not mounted',
    { tags: 'release' },
    async () => {
      const [standby, unmounted] = await Promise.all([
        baton('beta', 'copy run web'),
        baton('alpha', 'copy run web', `umount "${site()}"; touch "${site()}/stray"`),
      ]);
      expect([standby.code, standby.stderr]).toEqual([
        1,
        expect.stringContaining('web is running on alpha, and only the active node'),
      ]);
      expect([unmounted.code, unmounted.stdout]).toEqual([
        1,
        expect.stringContaining('was on the file system mounted at'),
      ]);
      expect([read('beta', 'index'), read('beta', 'stray')]).toEqual(['one', null]);
    },
  );

  test(
    "a file copy between nodes takes a lock on both, and is aborted when the source node's lease expires",
    { tags: 'release' },
    async () => {
      write('alpha', 'index', 'two');
      write('alpha', 'large', randomBytes(20_000_000));
      const copy = baton('alpha', 'copy run web');
      await waitUntil('beta receives', () => fs.readdirSync(at('beta')).some((name) => name.startsWith('.large')));
      expect([isLocked('alpha'), isLocked('beta')]).toEqual([true, true]);
      const cut = parseFault('cut alpha.eth0');
      await lab.injectFault(cut);
      expect(await copy).toMatchObject({ code: 1, stdout: expect.stringContaining('the copy was aborted') as string });
      expect([await rsyncsOn('alpha'), isLocked('alpha')]).toEqual([[], false]);
      await runsOn('beta');
      // The small file has arrived, but no file is put in place until all have arrived.
      expect(read('beta', 'index')).toBe('one');
      write('beta', 'index', 'written while alpha was away');
      await lab.clearFault(cut);
    },
  );

  /**
   * Shortly after a move, the schedule assumes a drill and asks for no decision. Its first round may also hold the
   * lock.
   */
  const copyUntilRefused = async (node: string) => {
    await waitUntil(`${node} refuses`, async () =>
      (await baton(node, 'copy run web --json')).stdout.includes('"refused"'),
    );
    await waitUntil(`${node} has the alarm`, () => hasAlarm(node));
  };

  test(
    'a failed node that gets its package back does not overwrite newer files on the other node',
    { tags: 'release' },
    async () => {
      await waitUntil('beta is free', () => !isLocked('beta') && !isLocked('beta', 'receiver.lock'));
      await move('alpha');
      const drift = await baton('alpha', 'copy drift web --json');
      await copyUntilRefused('alpha');
      await noted('alpha', /^refused: copy of SITE \(package web\): beta has .* so nothing was copied/);
      expect(read('beta', 'index')).toBe('written while alpha was away');
      const changes = expect.arrayContaining([{ kind: 'changed', name: 'index' }]) as unknown;
      expect([drift.code, JSON.parse(drift.stdout)]).toMatchObject([1, { copies: [{ result: 'drift', changes }] }]);
    },
  );

  test(
    'an operator can resolve a copy conflict with --overwrite, and the overwritten files are backed up',
    { tags: 'release' },
    async () => {
      await move('beta');
      await copyUntilRefused('beta');
      const { code, stdout } = await baton('beta', 'copy run web --to alpha --overwrite');
      const [kept = ''] = /\.baton-kept\/\S+/.exec(stdout) ?? [];
      expect([code, read('alpha', 'index'), read('alpha', 'large')]).toEqual([0, 'written while alpha was away', null]);
      expect([read('alpha', `${kept}/index`), fs.statSync(at('alpha', kept, 'large')).size]).toEqual([
        'two',
        20_000_000,
      ]);
      expect(fs.statSync(at('alpha', '.baton-kept')).mode & 0o777).toBe(0o700);
      expect((await baton('beta', 'copy status')).stdout).toMatch(/every 1h +alpha +\d+ m?s ago /);
      await waitUntil('the alarms are over', async () => !(await hasAlarm('alpha')) && !(await hasAlarm('beta')));
    },
  );

  /** Writes a new file on the active node. Returns that node and the standby. */
  async function upload(name: string): Promise<[string, string]> {
    const from = (await statusOf('beta'))!.packages[0]!.node!;
    const to = from === 'alpha' ? 'beta' : 'alpha';
    await waitUntil(`${from} has copied`, async () => (await baton(from, 'copy run web')).code === 0);
    await waitUntil(`${to} is ready`, async () => (await baton(from, 'package move web --dry-run')).code === 0);
    write(from, name, 'new');
    return [from, to];
  }

  test('a move on the active node copies the newest files first, and its dry run does not', async () => {
    const [from, to] = await upload('upload');
    expect((await baton(from, 'package move web --dry-run')).stdout).toContain(`would first copy ${site()} to ${to}`);
    expect(read(to, 'upload')).toBeNull();
    const { code, stderr } = await baton(from, 'package move web');
    expect([code, stderr]).toEqual([0, expect.stringMatching(/was updated \(files: 1 new\)\n$/)]);
    await runsOn(to);
    expect(read(to, 'upload')).toBe('new');
  });

  test("a move away from a damaged file keeps the standby's good one", async () => {
    const [from, to] = await upload('damaged');
    expect(await baton(from, 'copy run web')).toMatchObject({ code: 0 });
    write(from, 'damaged', 'broken deployment');
    const { stderr } = await baton(from, 'package move web');
    await runsOn(to);
    const [, backups] = /the replaced files are saved on that node in .*(\.baton-kept\S+)/.exec(stderr)!;
    expect(read(to, `${backups}/damaged`)).toBe('new');
  });

  test("the console's dry run of a move says what would stay behind", { tags: 'release' }, async () => {
    const [from] = await upload('console');
    const action = { kind: 'package-move', name: 'web', by: 'ann', to: '', reason: '', lasts: '' } as const;
    const result = await ask(from, (control) =>
      new AdminActions({ control } as CompanionContext).dryRun(action, { role: 'admin', address: '127.0.0.1' }),
    );
    expect(result?.text).toMatch(new RegExp(`warning: .* would stay on ${from} .*baton copy run web`));
  });

  test.for(['node halt', 'surrender'])('%s copies first too', { tags: 'release' }, async (command) => {
    const [from, to] = await upload(command);
    expect(await baton(from, command === 'surrender' ? command : `${command} ${from}`)).toMatchObject({ code: 0 });
    await runsOn(to);
    expect(read(to, command)).toBe('new');
    expect(await baton(to, `node run ${from}`)).toMatchObject({ code: 0 });
  });

  test.for([
    { why: 'is forced', isOnActive: true, flags: '--force', failure: '' },
    { why: 'is ordered on another node', isOnActive: false, flags: '', failure: '' },
    { why: 'meets a conflict', isOnActive: true, flags: '', failure: 'The copy failed: .*' },
  ])('a move that $why says what stays behind, and continues', { tags: 'release' }, async (row) => {
    const [from, to] = await upload(row.why);
    if (row.failure !== '') write(to, 'conflict', 'only here');
    const { code, stderr } = await baton(row.isOnActive ? from : to, `package move web ${row.flags}`);
    expect(stderr).toMatch(new RegExp(`would stay on ${from} .*${row.failure}on ${from}: baton copy run web`));
    await runsOn(to);
    expect([code, read(to, row.why)]).toEqual([0, null]);
    await waitUntil(
      'the conflict ends',
      async () => (await baton(to, `copy run web --to ${from} --overwrite`)).code === 0,
    );
  });
});
