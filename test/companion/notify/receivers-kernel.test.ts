/**
 * Runs three daemons on the real kernel, with a real receiver of each kind in the client namespace.
 *
 * Proves: docs/samples/BATON-MIB.txt
 */

import { createHmac } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { NamespacesLab, kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { namespacePids } from '../../../drivers/namespaces/power.js';
import { BackgroundProcess } from '../../../drivers/namespaces/shell.js';
import type { NotificationMessage } from '../../../src/companion/notify/message.js';
import type { NotifyState } from '../../../src/companion/notify/store.js';
import { readFileOrNull } from '../../../src/host/host-files.js';
import { plainNetwork } from '../../bench/network.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { waitUntil } from '../../kit/wait.js';

const NODES = ['alpha', 'beta', 'gamma'];
const CLIENT = '10.77.0.254';
const PACKAGES = { '/usr/sbin/snmptrapd': 'snmptrapd', '/usr/sbin/rsyslogd': 'rsyslog' };
const lacking = Object.entries(PACKAGES).find(([path]) => !existsSync(path))?.[1];
const reason = kernelLabUnavailableReason() ?? (lacking && `needs the Debian package ${lacking}`);
/** The files in which the receivers record what they get, one line per message. */
const KEPT = ['http', 'smtp', 'syslog-udp', 'syslog-tcp', 'syslog-local', 'trap', 'inform', 'exec'];

const besideMe = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

describe.skipIf(reason)(`notifications to real receivers ${reason ?? ''}`, () => {
  const lab = new NamespacesLab();
  const servers: BackgroundProcess[] = [];
  let folder = '';
  const at = (name: string): string => join(folder, name);
  const linesOf = (name: string): string[] => (readFileOrNull(at(name)) ?? '').split('\n').slice(0, -1);
  const requests = () =>
    linesOf('http').map((it) => JSON.parse(it) as { headers: Record<string, string>; body: string });
  const received = (event: string): NotificationMessage[] =>
    requests()
      .map(({ body }) => JSON.parse(body) as NotificationMessage)
      .filter((it) => it.event === event);
  const copiesOf = (id: string): string[][] => KEPT.map((name) => linesOf(name).filter((line) => line.includes(id)));
  const allHave = (id: string) => waitUntil(`all have ${id}`, () => copiesOf(id).every((lines) => lines.length > 0));
  const hasSentAll = (node: string): boolean => {
    const { state } = JSON.parse(readFileSync(lab.pathOf(node, 'state/notify.json'), 'utf8')) as { state: NotifyState };
    return Object.values(state.outboxes).every(({ sending, waiting }) => sending === null && waiting.length === 0);
  };
  const mail = { to: ['admin@example.com'], from: 'baton@example.com', server: `smtp://${CLIENT}:2525` };

  function startServers(): void {
    const inClient = (...words: string[]): void =>
      void servers.push(new BackgroundProcess('ip', ['netns', 'exec', lab.namespaceOf('client'), ...words]));
    inClient(process.execPath, besideMe('listeners.js'), CLIENT, folder);
    const ruleset = (name: string): string =>
      `ruleset(name="${name}") { action(type="omfile" file="${at(name)}" template="line") }`;
    const rsyslog = [
      'global(net.enableDNS="off")',
      'module(load="imudp") module(load="imtcp") module(load="imuxsock" SysSock.Use="off")',
      'template(name="line" type="string" string="%pri-text% %hostname% %app-name% %msgid% %msg%\\n")',
      ...['syslog-udp', 'syslog-tcp', 'syslog-local'].map(ruleset),
      `input(type="imudp" address="${CLIENT}" port="514" ruleset="syslog-udp")`,
      `input(type="imtcp" address="${CLIENT}" port="514" ruleset="syslog-tcp")`,
      `input(type="imuxsock" socket="${at('log.sock')}" ruleset="syslog-local")`,
      `action(type="omfile" file="${at('rsyslog.log')}")`,
    ];
    writeFileSync(at('rsyslog.conf'), rsyslog.join('\n'));
    inClient('rsyslogd', '-n', '-f', at('rsyslog.conf'), '-i', at('rsyslog.pid'));
    writeFileSync(at('snmptrapd.conf'), 'authCommunity log Hunter2\n');
    // Debian does not ship the standard MIBs. This is the only definition that baton's MIB imports from them.
    const smi = 'SNMPv2-SMI DEFINITIONS ::= BEGIN enterprises OBJECT IDENTIFIER ::= { iso 3 6 1 4 1 } END\n';
    writeFileSync(at('smi.txt'), smi);
    const mibs = ['-M', at('none'), '-m', `${at('smi.txt')}:${besideMe('../../../docs/samples/BATON-MIB.txt')}`];
    const snmptrapd = ['env', `SNMP_PERSISTENT_DIR=${at('snmp')}`, 'snmptrapd', '-f', '-n', '-X', ...mibs];
    for (const [name, port] of Object.entries({ trap: 162, inform: 163 })) {
      inClient(...snmptrapd, '-C', '-c', at('snmptrapd.conf'), '-Lf', at(name), `udp:${CLIENT}:${port}`);
    }
  }

  beforeAll(async () => {
    folder = createTempDirectory('notify');
    const notify = [
      { webhook: { url: `http://${CLIENT}:9000/alert`, secret: 'Hunter2', headers: { 'X-Team': 'ops' } } },
      { mail, group: false },
      { syslog: `udp://${CLIENT}` },
      { syslog: { server: `tcp://${CLIENT}:514`, facility: 'local3' } },
      { syslog: at('log.sock') },
      { snmp: { host: CLIENT, community: 'Hunter2' } },
      { snmp: { host: CLIENT, port: 163, community: 'Hunter2', inform: true } },
      { exec: ['/bin/sh', '-c', 'echo "$BATON_EVENT $BATON_NODE $(cat)" >> "$0"', at('exec')] },
    ];
    const packages = { web: { nodes: NODES, resources: [{ address: '10.77.0.100', net: 'public' }] } };
    await lab.build(plainNetwork(NODES, [], { packages, notify, timing: { nodeTimeout: '2s' } }));
    startServers();
    const listens = (name: string): boolean => linesOf(name).some((line) => line.includes('NET-SNMP version'));
    const isReady = (): boolean => ['ready', 'log.sock'].map(at).every(existsSync) && ['trap', 'inform'].every(listens);
    await waitUntil('the receivers listen', isReady);
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    lab.begin();
    await waitUntil(
      'web is served',
      () => received('package-started').length > 0 && received('node-started').length === 3,
    );
  });

  afterAll(async () => {
    await Promise.all(servers.map((it) => it.stop()));
    await lab.destroy();
    removeDirectory(folder);
  });

  test('baton notify test reaches every receiver, and lists the failing ones without revealing their passwords', async () => {
    const file = parse(readFileSync(lab.pathOf('beta', 'cluster.yaml'), 'utf8')) as { notify: object[] };
    const bad = [{ webhook: `http://${CLIENT}:9001/Hunter2` }, { mail: { ...mail, user: 'me', password: 'Hunter2' } }];
    writeFileSync(at('next.yaml'), stringify({ ...file, notify: [...file.notify, ...bad] }));
    const { code, stdout } = await lab.runCommand('beta', ['notify', 'test', '--config', at('next.yaml')]);
    const outcomes = stdout.match(/^\w+/gm)?.join(' ');
    expect(outcomes, stdout).toBe(
      'delivered delivered sent delivered delivered sent delivered delivered failed failed',
    );
    expect(stdout).toMatch(/failed +webhook .*:9001: connect ECONNREFUSED.*\nfailed +mail .* #2: .*certificate/);
    expect([code, stdout.includes('Hunter2'), linesOf('logins')]).toEqual([1, false, []]);
    await allHave(received('test')[0]!.id);
  });

  test('each receiver is notified exactly once when the coordinator loses power', { tags: 'release' }, async () => {
    await waitUntil('nothing is on its way', () => NODES.every(hasSentAll));
    const dead = (await lab.status('alpha'))!.membership!.coordinator!;
    // The companion processes of the other nodes are killed at the same moment, and must neither lose nor repeat a
    // notification.
    const isCompanion = (pid: number) => readFileOrNull(`/proc/${pid}/cmdline`)?.startsWith('baton-companion');
    for (const node of NODES.filter((it) => it !== dead)) {
      process.kill((await namespacePids(lab.namespaceOf(node))).find(isCompanion)!, 'SIGKILL');
    }
    const hadWeb = lab.currentOwner('10.77.0.100') === dead;
    await lab.injectFault({ fault: 'power-off', node: dead });
    await waitUntil('the loss is told', () => received('node-lost').length > 0);
    const [lost] = received('node-lost') as [NotificationMessage];
    await allHave(lost.id);
    expect(copiesOf(lost.id).map((lines) => lines.length)).toEqual(KEPT.map(() => 1));
    expect(received('node-lost')).toMatchObject([{ node: dead, severity: 'warning', state: 'raised' }]);
    expect(received('node-started')).toHaveLength(3);
    await waitUntil(
      'a failover is told, if there was one',
      () => received('package-failed-over').length === Number(hadWeb),
    );

    const [, smtp, udp, tcp, local, trap, inform, exec] = copiesOf(lost.id).flat();
    const line = `[${lost.cluster}] WARNING ${dead} is offline`;
    const { headers, body } = requests().find((it) => it.headers['baton-id'] === lost.id)!;
    const [, seconds, signature] = /^t=(\d+),sha256=(\w+)$/.exec(headers['baton-signature']!)!;
    expect(signature).toBe(createHmac('sha256', 'Hunter2').update(`${seconds}.${body}`).digest('hex'));
    expect(headers['x-team']).toBe('ops');
    expect(JSON.parse(smtp!)).toMatchObject({ secure: true, to: mail.to });
    expect(smtp).toContain(`Subject: ${line}`);
    expect(udp).toContain(`daemon.warning ${lost.sender} baton node-lost ${line}`);
    expect(tcp).toContain(`local3.warning ${lost.sender} baton node-lost ${line}`);
    expect(local).toMatch(/^daemon\.warning \S+ baton .* is offline/);
    for (const one of [trap, inform]) {
      expect(one).toContain('BATON-MIB::batonRaised');
      expect(one).toContain(`BATON-MIB::batonText.0 = STRING: "${line}`);
    }
    expect(exec).toBe(`node-lost ${dead} ${body}`);
  });
});
