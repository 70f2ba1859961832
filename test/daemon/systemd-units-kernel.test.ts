/**
 * Tests `systemd:` resources under a real systemd: first each command separately, then under batond with the shipped
 * unit file.
 */

import { copyFileSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { wrapSystemctlCommandInScript } from '../../drivers/keeper/systemd-unit.js';
import type { ProgramRun } from '../../src/core/input.js';
import { monitorResult, commandResult, interpretProgramProbe } from '../../src/core/takeover/program/result.js';
import { asRoot } from '../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { waitUntil } from '../kit/wait.js';
import { hasSystemd, IsolatedSystemd } from './systemd.js';

const SLEEP = 'ExecStart=/bin/sleep infinity';
const UMBRELLA = '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true';
/** Blocks until the test creates the file. */
const waitFor = (file: string): string => `/bin/sh -c 'until [ -e /run/${file} ]; do sleep 0.05; done'`;
const note = (text: string): string => `/bin/sh -c 'echo ${text} >> /run/order'`;

const UNITS: Record<string, string> = {
  'always.service': `[Service]\n${SLEEP}\nRestart=always\nRestartSec=0`,
  'healing.service': `[Unit]\nStartLimitIntervalSec=0\n[Service]\n${SLEEP}\nRestart=always\nRestartSec=0`,
  'pending.service': `[Service]\n${SLEEP}\nRestart=always\nRestartSec=1h`,
  'delayed.service': `[Service]\n${SLEEP}\nRestart=always\nRestartSec=1.5\nExecStartPre=${waitFor('may-recover')}\nExecStopPost=${waitFor('may-clean')}`,
  'upheld.service': `[Service]\n${SLEEP}`,
  'upholder.target': '[Unit]\nUpholds=upheld.service',
  'listener.service': `[Service]\n${SLEEP}`,
  'listener.socket': '[Socket]\nListenStream=127.0.0.1:5555\n[Install]\nWantedBy=sockets.target',
  'stubborn.service': `[Service]\nExecStart=/bin/sh -c 'trap "" TERM; touch /run/trapped; exec sleep infinity'\nSendSIGKILL=no\nTimeoutStopSec=100ms`,
  'forked.service': `[Service]\nExecStart=/bin/sh -c 'sleep infinity & touch /run/forked; wait'\nKillMode=process`,
  'umbrella.service': `[Unit]\nWants=member@a\\x2db.service\n${UMBRELLA}`,
  'member@.service': `[Unit]\nPartOf=umbrella.service\nBefore=umbrella.service\n[Service]\n${SLEEP}\nExecStop=/bin/sleep 0.2`,
  'group.target': '[Unit]\nWants=broken.service',
  'broken.service': '[Unit]\nPartOf=group.target\n[Service]\nType=oneshot\nExecStart=/bin/false',
  'plain.target': '[Unit]',
  'once.service': UMBRELLA,
  'run-data.mount': '[Mount]\nWhat=tmpfs\nWhere=/run/data\nType=tmpfs',
  'slow.service': `[Service]\nExecStartPre=${waitFor('may-start')}\n${SLEEP}\nExecStop=${waitFor('may-stop')}`,
  'steady.service': `[Service]\n${SLEEP}`,
  'timed.service': `[Service]\n${SLEEP}`,
  'timed.timer': '[Timer]\nOnCalendar=yearly\n[Install]\nWantedBy=timers.target',
  'needed.service': `[Service]\n${SLEEP}`,
  'client.service': `[Unit]\nRequires=needed.service\n[Service]\n${SLEEP}\n[Install]\nWantedBy=multi-user.target`,
  'bus.service': `[Service]\n${SLEEP}`,
  'deaf.service': `[Service]\nExecStart=/bin/sh -c '(trap "" TERM; touch /run/deaf; exec sleep infinity) & wait'\nKillMode=process`,
  'run-disk.mount': '[Mount]\nWhat=/dev/disk/by-label/shared\nWhere=/run/disk\nType=ext4',
  'run-bound.mount': '[Mount]\nWhat=/etc\nWhere=/run/bound\nType=none\nOptions=bind',
  'run-nfs.mount': '[Mount]\nWhat=server:/export\nWhere=/run/nfs\nType=nfs',
  'patient.service': `[Service]\n${SLEEP}\nTimeoutStartSec=2min 30s\nTimeoutStopSec=900`,
  // These units are ordered like Debian's open-iscsi.service and haproxy.service.
  'open-iscsi.service': `[Unit]\nDefaultDependencies=no\nWants=network-online.target\nAfter=network-online.target\nConflicts=shutdown.target\nBefore=shutdown.target\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=${waitFor('disk')}\nExecStop=${note('disk')}`,
  'proxy.service': `[Unit]\nWants=network-online.target\nAfter=network-online.target\n[Service]\n${SLEEP}\nExecStop=${note('proxy')}`,
  'net.service': `[Unit]\nDefaultDependencies=no\nWants=network.target\nBefore=network.target shutdown.target\nConflicts=shutdown.target\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\nExecStop=${note('network')}`,
  'up.target': '[Unit]\nWants=batond.service open-iscsi.service net.service',
  'down.target': '[Unit]\nDefaultDependencies=no\nRequires=shutdown.target\nAfter=shutdown.target',
};

const GENERATORS = ['postgresql-generator', 'systemd-sysv-generator'].map(
  (name) => `/lib/systemd/system-generators/${name}`,
);
const hasDebianUnits = [...GENERATORS, '/lib/systemd/system/haproxy.service', '/etc/postgresql'].every(existsSync);

const clusterFile = (resources: string): string => `cluster: lone
key: /etc/baton/cluster.key
nets: { public: {} }
nodes: { alpha: { public: { primary: eth0, address: 10.77.0.1/24 } } }
packages: { db: { nodes: [alpha], exclusive: true, resources: [${resources}] } }
`;

describe.skipIf(!asRoot || !hasSystemd)('systemd resources (needs root and systemd)', () => {
  let folder: string;
  let machine: IsolatedSystemd;

  async function sh(line: string): Promise<string> {
    const { code, output } = await machine.exec('sh', '-ec', line);
    if (code !== 0) throw new Error(`${line}\n${output}`);
    return output;
  }
  const show = (unit: string, property: string): Promise<string> =>
    sh(`systemctl show --value -p ${property} '${unit}'`);
  const reaches = (unit: string, state: string): Promise<void> =>
    waitUntil(`${unit} is ${state}`, async () => (await show(unit, 'SubState')) === state);
  const exists = (path: string): Promise<void> =>
    waitUntil(`${path} exists`, async () => (await machine.exec('test', '-e', path)).code === 0);

  /** Runs the command as the keeper driver would, and returns the finished run. */
  async function run(
    does: ProgramRun['does'],
    unit: string,
    { exclusive = true, timeoutMs = 60_000 } = {},
  ): Promise<ProgramRun> {
    const program = { package: 'db', program: 'p', name: unit, kind: 'systemd', timeoutMs, rank: 0 } as const;
    const one: ProgramRun = {
      id: 'a-1',
      ...program,
      does,
      isCleanUp: false,
      isBegun: true,
      outcome: null,
      isGone: true,
    };
    const start = { ...one, ...(exclusive && { exclusive: { epoch: { term: 1, revision: 1 }, hasMonitor: true } }) };
    const command = ['/bin/systemctl', 'verb', '--', unit];
    const withinMs = Math.max(timeoutMs, 4000);
    const action = { kind: 'run-program', run: one, command, environment: {}, withinMs, leaves: false } as const;
    const { code, output } = await machine.exec(...wrapSystemctlCommandInScript(action, command, start, false));
    return { ...one, outcome: { how: 'exited', code }, lastLine: output.split('\n').at(-1)! };
  }
  async function succeeds(...args: Parameters<typeof run>): Promise<void> {
    const ended = await run(...args);
    expect(commandResult(ended), `${args[0]}: ${ended.lastLine}`).toBe('done');
  }
  async function monitor(unit: string, timeoutMs?: number): Promise<string> {
    const ended = await run('monitor', unit, timeoutMs === undefined ? {} : { timeoutMs });
    return `${monitorResult(ended)}: ${ended.lastLine}`;
  }
  const probe = async (unit: string): Promise<string> => interpretProgramProbe(await run('look', unit));

  async function crash(unit: string): Promise<void> {
    const pid = await show(unit, 'MainPID');
    await sh(`kill -KILL ${pid}`);
    await waitUntil(`${unit} has crashed`, async () => (await show(unit, 'MainPID')) !== pid);
  }

  beforeAll(async () => {
    folder = createTempDirectory('units');
    for (const [name, text] of Object.entries(UNITS)) writeFileSync(join(folder, `unit-${name}`), `${text}\n`);
    machine = new IsolatedSystemd({ folder });
    await machine.booted();
    await waitUntil(
      'basic.target',
      async () => (await machine.exec('systemctl', 'is-active', 'basic.target')).code === 0,
    );
    await sh(`cd ${folder}; for file in unit-*; do cp "$file" "/etc/systemd/system/\${file#unit-}"; done
      systemctl daemon-reload
      ip link set lo up; ip link add eth0 type veth peer name port0; ip link set eth0 up; ip link set port0 up
      ip address add 10.77.0.1/24 dev eth0
      hostname alpha; rm -rf /etc/baton; mkdir /etc/baton; baton keygen --out /etc/baton/cluster.key`);
  });
  afterAll(async () => {
    await machine.end();
    removeDirectory(folder);
  });

  test('a killed unit that must never run on two nodes stays down until baton starts it again, even if baton did not start it originally', async () => {
    await sh('systemctl start always');
    await succeeds('kill', 'always.service');
    await sh('systemctl start always');
    expect([await probe('always.service'), await show('always', 'NRestarts')]).toEqual(['gone', '0']);

    await succeeds('start', 'always.service');
    expect(await monitor('always.service')).toBe('well: active');
    expect([await show('always', 'Restart'), await show('always', 'DropInPaths')]).toEqual(['always', '']);
  });

  test.each([true, false])(
    'killing a unit cancels its pending automatic restart (exclusive: %s)',
    async (exclusive) => {
      await succeeds('start', 'pending.service', { exclusive });
      expect(await monitor('pending.service')).toBe('well: active');
      await crash('pending.service');
      await reaches('pending.service', 'auto-restart');
      expect(await monitor('pending.service')).toBe(
        'ill: activating after a crash, and RestartSec=1h is longer than startTimeout',
      );
      expect(await probe('pending.service')).toBe('there');
      await succeeds('kill', 'pending.service', { exclusive });
      expect(await probe('pending.service')).toBe('gone');
    },
  );

  test('a unit that baton killed is not restarted by Upholds=', async () => {
    await sh('systemctl start upholder.target');
    await reaches('upheld.service', 'running');
    await succeeds('kill', 'upheld.service');
    await waitUntil('systemd has tried to start it', async () => (await show('upheld', 'ConditionResult')) === 'no');
    expect(await show('upheld', 'MainPID')).toBe('0');
    await sh('systemctl stop upholder.target');
  });

  test('socket activation does not restart a stopped exclusive unit, and the socket listens again after the next start', async () => {
    await sh('systemctl start listener.socket');
    await succeeds('start', 'listener.service');
    await succeeds('halt', 'listener.service');
    await sh(`bash -c ': < /dev/tcp/127.0.0.1/5555'`);
    await reaches('listener.socket', 'failed');
    expect(await probe('listener.service')).toBe('gone');
    await succeeds('start', 'listener.service');
    expect([await show('listener.socket', 'ActiveState'), await show('listener', 'SubState')]).toEqual([
      'active',
      'running',
    ]);
    await sh('systemctl stop listener.socket listener.service');
  });

  test('a failed unit that still has a live process does not count as stopped', async () => {
    await succeeds('start', 'stubborn.service');
    await exists('/run/trapped');
    const halt = run('halt', 'stubborn.service');
    await reaches('stubborn.service', 'failed');
    expect(await probe('stubborn.service')).toBe('there');
    await succeeds('kill', 'stubborn.service');
    await halt;
    expect(await probe('stubborn.service')).toBe('gone');
  });

  test.each([
    [true, 'gone'],
    [false, 'there'],
  ])(
    'with KillMode=process (exclusive: %s), the unit\'s child process is "%s" after a stop',
    { tags: 'release' },
    async (exclusive, sight) => {
      await sh('rm -f /run/forked');
      await succeeds('start', 'forked.service', { exclusive });
      await exists('/run/forked');
      await succeeds('halt', 'forked.service', { exclusive });
      expect(await probe('forked.service')).toBe(sight);
    },
  );

  test('baton monitors and stops the member units of a systemd unit that only groups other units', async () => {
    const member = 'member@a\\x2db.service';
    await succeeds('start', 'umbrella.service');
    expect(await monitor('umbrella.service')).toBe('well: active');
    await succeeds('halt', 'umbrella.service');
    expect(await probe('umbrella.service')).toBe('gone');

    await sh(`systemctl start '${member}'`);
    expect(await probe('umbrella.service')).toBe('there');
    await succeeds('start', 'umbrella.service');
    await succeeds('kill', 'umbrella.service');
    expect(await monitor('umbrella.service')).toBe(`ill: its member ${member} is failed`);
  });

  test('starting a systemd target fails if one of its member units fails', async () => {
    const trackedRun = await run('start', 'group.target');
    expect([commandResult(trackedRun), trackedRun.lastLine]).toEqual(['here', 'its member broken.service is failed']);
  });

  test.each(['plain.target', 'once.service', 'run-data.mount'])(
    'the unit %s, which has no processes, can be started, monitored and stopped',
    async (unit) => {
      await succeeds('start', unit);
      expect([await monitor(unit), await probe(unit)]).toEqual(['well: active', 'there']);
      await succeeds('halt', unit);
      expect([await monitor(unit), await probe(unit)]).toEqual(['ill: inactive', 'gone']);
    },
  );

  test(
    "a crash that a unit's own Restart= repairs is tolerated, but a crash loop is a failure",
    { tags: 'release' },
    async () => {
      await succeeds('start', 'healing.service');
      const findings = [await monitor('healing.service')];
      for (let i = 0; i < 3; i++) {
        await crash('healing.service');
        await reaches('healing.service', 'running');
        findings.push(await monitor('healing.service'));
      }
      expect(findings).toEqual([
        ...Array<string>(3).fill('well: active'),
        expect.stringMatching(/^ill: in a crash loop/),
      ]);
    },
  );

  test(
    'a unit that Restart= is bringing back gets its restart delay and the start timeout, and no more',
    { tags: 'release' },
    async () => {
      const recovering = (state: string): string => `degraded: ${state} after a crash; systemd is restarting it`;
      await sh('touch /run/may-recover');
      await succeeds('start', 'delayed.service');
      await sh('rm /run/may-recover');
      await crash('delayed.service');
      expect(await monitor('delayed.service')).toBe(recovering('deactivating'));
      await sh('touch /run/may-clean');
      await reaches('delayed.service', 'start-pre');
      expect(await monitor('delayed.service')).toBe(recovering('activating'));
      await sh('touch /run/may-recover');
      await reaches('delayed.service', 'running');
      expect(await monitor('delayed.service')).toBe('well: active');

      await sh('rm /run/may-recover');
      await crash('delayed.service');
      const crashedAt = performance.now();
      await waitUntil('the restart times out', async () =>
        /^ill: .*exceeded/.test(await monitor('delayed.service', 2000)),
      );
      expect(performance.now() - crashedAt).toBeGreaterThan(3500);
      await sh('touch /run/may-recover');
    },
  );

  test('starting and stopping a unit survive systemctl daemon-reexec', { tags: 'release' }, async () => {
    for (const [does, state, file] of [
      ['start', 'start-pre', 'may-start'],
      ['halt', 'stop', 'may-stop'],
    ] as const) {
      const ended = succeeds(does, 'slow.service');
      await reaches('slow.service', state);
      await sh(`systemctl daemon-reexec; touch /run/${file}`);
      await ended;
    }
    expect(await probe('slow.service')).toBe('gone');
  });

  test('a slow restart of a unit is not a failure until it exceeds the timeouts', { tags: 'release' }, async () => {
    await sh('touch /run/may-start');
    await succeeds('start', 'slow.service');
    await sh('rm -f /run/may-start /run/may-stop; systemctl restart --no-block slow');
    expect(await monitor('slow.service')).toBe('well: deactivating');
    await sh('touch /run/may-stop');
    await reaches('slow.service', 'start-pre');
    expect([await monitor('slow.service'), await probe('slow.service')]).toEqual(['well: activating', 'there']);
    await sh('touch /run/may-start');
    await reaches('slow.service', 'running');
    expect(await monitor('slow.service')).toBe('well: active');

    await sh('rm /run/may-start; systemctl restart --no-block slow');
    await waitUntil('the restart times out', async () => /^ill: .*exceeded/.test(await monitor('slow.service', 100)));
    await sh('touch /run/may-start');
  });

  test('while systemd does not respond, a unit counts as neither failed nor stopped', { tags: 'release' }, async () => {
    await succeeds('start', 'steady.service');
    expect(await monitor('steady.service')).toBe('well: active');
    machine.signal('SIGSTOP');
    const sight = probe('steady.service');
    const finding = await monitor('steady.service', 4000);
    machine.signal('SIGCONT');
    expect([finding, await sight]).toEqual([expect.stringMatching(/^degraded: systemd does not respond/), 'there']);
  });

  /** Returns what `baton check --host` prints about units. */
  async function checkHost(...resources: string[]): Promise<string> {
    writeFileSync(join(folder, 'checked.yaml'), clusterFile(resources.map((it) => `{ systemd: ${it} }`).join(', ')));
    const { output } = await machine.exec('baton', 'check', '--host', '--config', join(folder, 'checked.yaml'));
    return output;
  }

  test('processes that outlive their exclusive unit get only the ordinary timeout', async () => {
    await succeeds('start', 'deaf.service');
    await exists('/run/deaf');
    expect(commandResult(await run('halt', 'deaf.service', { timeoutMs: 300 }))).toBe('here');
    await succeeds('kill', 'deaf.service');
  });

  test('the host check and the first start refuse a mount unit only if it writes to a disk that two nodes could mount', async () => {
    const units = ['disk', 'bound', 'nfs', 'data'].map((name) => `{ systemd: run-${name}.mount }`);
    const text = clusterFile(units.join(', '))
      .replace('nodes: { ', 'quorum: none\nnodes: { beta: { public: { primary: eth0, address: 10.77.0.2/24 } }, ')
      .replace('public: {}', 'public: { heartbeat: public }')
      .replace('[alpha], exclusive: true', '[alpha, beta], exclusive: false');
    writeFileSync(join(folder, 'mounts.yaml'), text);
    const refusedDisks = async (command: string): Promise<unknown> => {
      const { code, output } = await machine.exec('sh', '-c', `${command} ${folder}/mounts.yaml`);
      return [code !== 0, output.match(/the disk \S+ of \S+(?= but is not exclusive)/g)];
    };
    const refused = [true, ['the disk /dev/disk/by-label/shared of run-disk.mount']];
    expect(await refusedDisks('baton check --host')).toEqual(refused);
    expect(await refusedDisks('timeout 60 baton daemon --state-dir /run/fresh --config')).toEqual(refused);

    await sh(`mkdir /run/systemd/system/run-disk.mount.d; cd /run/systemd/system/run-disk.mount.d
      printf '[Mount]\\nOptions=ro\\n' > ro.conf; systemctl daemon-reload`);
    expect(await refusedDisks('baton check --host')).toEqual([false, null]);
  });

  test.skipIf(!hasDebianUnits)(
    'baton check --host finds units that start on their own, and its suggested fixes work',
    { tags: 'release' },
    async () => {
      const version = readdirSync('/etc/postgresql').at(-1)!;
      for (const path of GENERATORS) copyFileSync(path, join(folder, basename(path)));
      await sh(`cp ${folder}/*-generator /lib/systemd/system-generators/; echo auto > /etc/postgresql/${version}/main/start.conf
      mkdir -p /etc/init.d /etc/rc2.d /usr/share/dbus-1/system-services
      printf '#!/bin/sh\\n### BEGIN INIT INFO\\n# Provides: old\\n# Default-Start: 2\\n### END INIT INFO\\n' > /etc/init.d/old
      chmod 755 /etc/init.d/old; ln -s ../init.d/old /etc/rc2.d/S01old
      echo SystemdService=bus.service > /usr/share/dbus-1/system-services/org.example.Bus.service
      systemctl -q enable haproxy postgresql timed.timer client; systemctl start listener.socket upholder.target`);
      const fixable = [
        'haproxy.service',
        `postgresql@${version}-main.service`,
        'timed.service',
        'listener.service',
        'bus.service',
      ];
      const output = await checkHost(...fixable, 'needed.service', 'upheld.service', 'old.service', 'patient.service');
      const fixes = [
        'systemctl disable haproxy.service',
        `echo manual > /etc/postgresql/${version}/main/start.conf; systemctl daemon-reload`,
        'systemctl disable --now timed.timer',
        'systemctl disable --now listener.socket',
        'dpkg-divert --local --rename /usr/share/dbus-1/system-services/org.example.Bus.service',
      ];
      for (const expected of [
        ...fixes,
        'needed.service of package db starts with client.service',
        'upheld.service of package db is kept running by upholder.target',
        'systemctl disable old.service',
        'old.service of package db stays active when its processes die',
        'set startTimeout of the resource to 150s',
      ]) {
        expect(output).toContain(expected);
      }
      expect(output).not.toContain('set stopTimeout');
      expect(await checkHost('{ unit: patient.service, timeout: 3m }')).toContain(
        'set stopTimeout of the resource to 900s',
      );

      await sh(fixes.join('\n'));
      const after = await checkHost(
        ...fixable,
        '{ unit: patient.service, startTimeout: 3m, stopTimeout: 15m }',
        'postgresql.service',
      );
      expect(after.match(/the unit .*/g)).toEqual([
        expect.stringContaining('postgresql.service of package db has no process of its own'),
        expect.stringContaining('systemctl disable postgresql.service'),
      ]);
    },
  );

  test("a system shutdown stops a package's resources in the package's order", { tags: 'release' }, async () => {
    const exec = (name: string): string =>
      `{ name: ${name}, exec: { start: /bin/true, stop: [/bin/sh, -c, 'sleep 0.3; echo ${name} >> /run/order'] } }`;
    writeFileSync(
      join(folder, 'cluster.yaml'),
      clusterFile(`${exec('first')}, { systemd: run-data.mount }, { systemd: proxy.service }, ${exec('last')}`),
    );
    await sh(`rm -f /run/order /run/disk; cp ${folder}/cluster.yaml /etc/baton/
      cd /etc/systemd/system; mkdir -p batond.service.d
      printf '[Service]\\nStandardOutput=truncate:${folder}/log\\nStandardError=inherit\\n' > batond.service.d/log.conf
      systemctl daemon-reload; systemctl start --no-block up.target`);
    await reaches('open-iscsi.service', 'start');
    expect(await show('batond', 'ActiveState')).toBe('inactive');
    await sh('touch /run/disk');
    await reaches('batond.service', 'running');
    await waitUntil('the package runs', () =>
      /"event":"package".*"to":"running"/.test(readFileSync(join(folder, 'log'), 'utf8')),
    );

    await sh(
      `timeout 40 systemctl start --job-mode=replace-irreversibly down.target || { systemctl list-jobs; false; }`,
    );
    await reaches('batond.service', 'dead');
    const order = (await sh('cat /run/order')).split('\n');
    expect(order).toEqual(['last', 'proxy', 'first', 'disk', 'network']);
  });
});
