/**
 * Moves Debian's own telephone, file, log and VPN servers while they are busy, and watches them while they are idle.
 *
 * In CI, test/core/reachability/special-ports-slow.test.ts and test/simulation/scenarios-slow.test.ts cover this feature.
 * @module-tag release
 */

import { execFileSync } from 'node:child_process';
import { chmodSync, readFileSync, rmSync } from 'node:fs';
import { describe, test } from 'vitest';
import { kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { compiledPathOf } from '../../kit/compiled.js';
import { NODES, ServicePair, VIRTUAL_IP } from './pair.js';

const PHONE = `${process.execPath} ${compiledPathOf(new URL('phone.ts', import.meta.url))} ${VIRTUAL_IP}`;
const KAMAILIO = `#!KAMAILIO
children=1
disable_tcp=yes
auto_aliases=no
listen=udp:${VIRTUAL_IP}:5060
loadmodule "tm.so"
loadmodule "pv.so"
loadmodule "rtpengine.so"
modparam("rtpengine", "rtpengine_sock", "udp:127.0.0.1:2223")
modparam("rtpengine", "rtpengine_disable_tout", 1)
request_route { rtpengine_manage(); forward("10.77.0.254", 5060); }
reply_route { rtpengine_manage(); }`;

const repeated = (line: string, pauseS: number) =>
  `for i in $(seq ${Math.ceil(150 / pauseS)}); do ${line}; sleep ${pauseS}; done`;

/** Starts rsyslog, and returns it with a function that waits for its next message. */
function startCollector(pair: ServicePair, host: string, address = '*') {
  const log = pair.write(`${host}.log`, '');
  const file = pair.write(
    `${host}.conf`,
    `module(load="imudp")\ninput(type="imudp" address="${address}" port="514")\n*.* ${log}`,
  );
  const countMessages = () => readFileSync(log, 'utf8').split('hello').length;
  return {
    server: pair.spawn(host, `exec rsyslogd -n -iNONE -f ${file}`),
    nextMessage: (before = countMessages()) => pair.waitFor(`a message on ${host}`, () => countMessages() > before),
  };
}
const LOGGER = repeated(`logger --udp --server ${VIRTUAL_IP} hello`, 0.3);

describe.skipIf(kernelLabUnavailableReason())('real servers', { timeout: 240_000 }, () => {
  test('Kamailio and rtpengine are quiet after a call, and their node can be halted during one', async (context) => {
    const { expect } = context;
    const pair = new ServicePair(context);
    await pair.start({ ports: ['5060/udp'] });
    pair.spawn('router', 'exec sipp -sn uas -i 10.77.0.254 -p 5060 -mi 10.77.0.254 -rtp_echo -nostdin');
    for (const node of NODES) {
      pair.spawn(
        node,
        `exec rtpengine --config-file=none -f -E --table=-1 --interface=${VIRTUAL_IP} --listen-ng=127.0.0.1:2223 --port-min=10000 --port-max=20000 --delete-delay=0`,
      );
      pair.spawn(node, `exec kamailio -DD -E -Y ${pair.folder} -f ${pair.write(`${node}.cfg`, KAMAILIO)}`);
    }
    await pair.waitForClient(`${PHONE} 5`);
    expect(await pair.watchAlarms()).toEqual([]);
    pair.spawn('client', `${PHONE} 60`);
    await pair.waitForPort(({ port, answered }) => port >= 10_000 && answered > 100);
    expect(await pair.baton('node halt alpha')).toMatchObject({ code: 0 });
    expect(await pair.watchAlarms()).not.toContain('unreachable');
    expect(pair.owner).toBe('beta');
    await pair.waitForClient(`${PHONE} 2`);
  });

  test('vsftpd moves during passive transfers, and is quiet after them', async (context) => {
    const { expect } = context;
    const pair = new ServicePair(context);
    await pair.start({ ports: ['21'] });
    chmodSync(pair.folder, 0o755);
    pair.write('file', 'content');
    const settings = `listen=YES anonymous_enable=YES anon_root=${pair.folder} secure_chroot_dir=${pair.folder} pasv_min_port=21000 pasv_max_port=21003`;
    const file = pair.write('vsftpd.conf', settings.replaceAll(' ', '\n'));
    for (const node of NODES) pair.spawn(node, `exec vsftpd ${file}`);
    // A client that takes its time keeps the passive port listening, so that baton sees the listener.
    const client = pair.write(
      'client.py',
      `import ftplib, socket, time
ftp = ftplib.FTP("${VIRTUAL_IP}", "anonymous", timeout=3)
data = socket.create_connection(ftp.makepasv(), 3)
time.sleep(2)
ftp.sendcmd("RETR file")
assert data.recv(99).startswith(b"content")`,
    );
    const busy = [1, 2, 3].map(() => pair.spawn('client', repeated(`python3 ${client}`, 0.2)));
    await pair.waitForPort(
      ({ port, state, isListening }) => port >= 21_000 && state === 'serving' && isListening === true,
    );
    const moved = pair.baton('package move web');
    await pair.waitFor('the move', () => pair.owner === 'beta');
    await Promise.all(busy.map((it) => it.stop()));
    expect(await moved).toMatchObject({ code: 0 });
    expect([await pair.watchAlarms(), pair.owner]).toEqual([[], 'beta']);
    await pair.waitForClient(`python3 ${client}`);
  });

  test('rsyslog moves, and raises an alarm on a node on which it listens on the wrong address', async (context) => {
    const { expect } = context;
    const pair = new ServicePair(context);
    await pair.start({ ports: ['514/udp'] });
    const [alpha, wrong] = [startCollector(pair, 'alpha'), startCollector(pair, 'beta', '10.77.0.2')];
    const logger = pair.spawn('client', LOGGER);
    await pair.waitForPort(({ state, isListening }) => state === 'never-answered' && isListening === true);
    expect(await pair.isHealthy()).toBe(true);
    await alpha.nextMessage();
    expect([(await pair.baton('package move web')).code, pair.owner]).toEqual([0, 'beta']);
    expect([await pair.watchAlarms(), pair.owner]).toEqual([['port-unanswered'], 'beta']);

    await wrong.server.stop();
    const beta = startCollector(pair, 'beta');
    await beta.nextMessage();
    await pair.waitFor('the end of the alarm', async () => (await pair.alarms()).length === 0);
    await logger.stop();
    expect(await pair.watchAlarms()).toEqual([]);

    await beta.server.stop();
    pair.spawn('client', LOGGER);
    expect([await pair.watchAlarms(), pair.owner]).toEqual([['port-unanswered'], 'beta']);
  });

  test('a one-way port that DNAT serves raises no alarm', async (context) => {
    const { expect } = context;
    const pair = new ServicePair(context);
    await pair.start({ ports: ['514/udp'] });
    const rules =
      'table ip logs { chain in { type nat hook prerouting priority -100; udp dport 514 dnat to 10.77.0.254; }; }';
    for (const node of NODES) await pair.run(node, `sysctl -qw net.ipv4.ip_forward=1; nft '${rules}'`);
    const { nextMessage } = startCollector(pair, 'router');
    pair.spawn('client', LOGGER);
    await pair.waitForPort(({ state, isListening }) => state === 'never-answered' && isListening === false);
    expect(await pair.baton('package move web')).toMatchObject({ code: 0 });
    expect([await pair.watchAlarms(), pair.owner]).toEqual([[], 'beta']);
    await nextMessage();
  });

  test('wireguard-go is quiet during keepalives, and as a program its client follows a move', async (context) => {
    const { expect } = context;
    const tunnelOf = (host: string) => `bt${process.pid}${host}`;
    context.onTestFinished(() => {
      for (const host of [...NODES, 'client']) rmSync(`/run/wireguard/${tunnelOf(host)}.sock`, { force: true });
    });
    const pair = new ServicePair(context);
    const [server, client] = ['server', 'client'].map((name) => {
      const key = execFileSync('wg', ['genkey'], { encoding: 'utf8' }).trim();
      return {
        file: pair.write(name, key),
        public: execFileSync('wg', ['pubkey'], { input: key, encoding: 'utf8' }).trim(),
      };
    });
    const up = (tunnel: string, address: string, settings: string) =>
      `wireguard-go ${tunnel} >/dev/null 2>&1; wg set ${tunnel} ${settings}; ip address add ${address}/24 dev ${tunnel}; ip link set ${tunnel} up`;
    const own = tunnelOf('$BATON_NODE');
    const start = up(
      own,
      '10.9.0.1',
      `listen-port 51820 private-key ${server!.file} peer ${client!.public} allowed-ips 10.9.0.2`,
    );
    const exec = { start: ['/bin/sh', '-ec', start], stop: ['/bin/sh', '-c', `ip link delete ${own}; true`] };
    await pair.start({ exclusive: false, resources: [{ exec }] });
    const peer = `peer ${server!.public} allowed-ips 10.9.0.1 endpoint ${VIRTUAL_IP}:51820 persistent-keepalive 3`;
    await pair.run('client', up(tunnelOf('client'), '10.9.0.2', `private-key ${client!.file} ${peer}`));
    const ping = 'exec ping -q -i 0.2 -w 90 10.9.0.1';
    const busy = pair.spawn('client', ping);
    await pair.waitForPort(({ port, answered }) => port === 51_820 && answered > 30);
    await busy.stop();
    // The server sends one keepalive of its own after ten seconds.
    expect([...(await pair.watchAlarms()), ...(await pair.watchAlarms())]).toEqual([]);

    pair.spawn('client', ping);
    await pair.waitForPort(({ answered }) => answered > 10);
    expect(await pair.baton('package move web')).toMatchObject({ code: 0 });
    await pair.waitForClient('ping -c 1 -W 1 10.9.0.1');
    expect(await pair.run('client', `wg show ${tunnelOf('client')} endpoints`)).toContain(VIRTUAL_IP);
    expect(pair.owner).toBe('beta');
  });

  test.for([
    { keys: {}, alarm: 'port-unanswered' },
    { keys: { ports: ['1812/udp'] }, alarm: 'unreachable' },
  ])('a busy FreeRADIUS that hangs raises $alarm with $keys', async ({ keys, alarm }, context) => {
    const pair = new ServicePair(context);
    await pair.start(keys);
    pair.write(
      'radiusd.conf',
      `client lan {\nipaddr = 10.77.0.0/24\nsecret = secret\n}\nmodules {\n}
server default {\nlisten {\ntype = auth\nipaddr = ${VIRTUAL_IP}\nport = 1812\n}\nauthorize {\nupdate control {\n&Auth-Type := Accept\n}\n}\n}`,
    );
    const server = pair.spawn('alpha', `exec freeradius -f -d ${pair.folder} -l stdout >&2`);
    pair.spawn('client', repeated(`echo User-Name=ann | radclient -q -r 1 -t 0.2 ${VIRTUAL_IP} auth secret`, 0.2));
    await pair.waitForPort(({ port, answered }) => port === 1812 && answered > 0);
    context.expect(await pair.watchAlarms()).toEqual([]);
    process.kill(server.pid!, 'SIGSTOP');
    context.expect([await pair.watchAlarms(), pair.owner]).toEqual([[alarm], 'alpha']);
    process.kill(server.pid!, 'SIGCONT');
    await pair.waitFor('the end of the alarm', () => pair.isHealthy());
  });

  test('Kea, which replies through a packet socket, raises no alarm', async (context) => {
    const { expect } = context;
    const pair = new ServicePair(context);
    const Dhcp4 = {
      'interfaces-config': { interfaces: [`eth0/${VIRTUAL_IP}`] },
      'lease-database': { type: 'memfile', persist: false },
      subnet4: [{ subnet: '10.77.0.0/24', pools: [{ pool: '10.77.0.150 - 10.77.0.160' }] }],
    };
    const file = pair.write('kea.json', JSON.stringify({ Dhcp4 }));
    const command = [
      '/usr/bin/env',
      `KEA_PIDFILE_DIR=${pair.folder}`,
      'KEA_LOCKFILE_DIR=none',
      '/usr/sbin/kea-dhcp4',
      '-c',
      file,
    ];
    await pair.start({ ports: ['67/udp'], exclusive: false, resources: [{ service: { command } }] });
    const offers = pair.write('offers', '');
    // A relay agent at 10.77.0.50 forwards a DHCPDISCOVER.
    const relay = pair.write(
      'relay.py',
      `import socket
relay = socket.socket(type=socket.SOCK_DGRAM)
relay.bind(("", 67))
relay.settimeout(1)
header = bytes([1, 1, 6, 1]).ljust(24, b"\\0") + bytes([10, 77, 0, 50, 2, 0, 0, 0, 0, 1])
relay.sendto(header.ljust(236, b"\\0") + bytes([99, 130, 83, 99, 53, 1, 1, 255]), ("${VIRTUAL_IP}", 67))
print(socket.inet_ntoa(relay.recv(999)[16:20]))`,
    );
    pair.spawn('client', repeated(`python3 ${relay} >> ${offers}`, 0.5));
    await pair.waitForPort(({ attempts }) => attempts > 6);
    expect(await pair.baton('package move web')).toMatchObject({ code: 0 });
    pair.write('offers', '');
    expect([await pair.watchAlarms(), pair.owner]).toEqual([[], 'beta']);
    expect(readFileSync(offers, 'utf8')).toContain('10.77.0.15');
  });

  test('a standby whose dnsmasq has bind-dynamic is ready, and takes over TFTP without an alarm', async (context) => {
    const { expect } = context;
    const pair = new ServicePair(context);
    await pair.start({ ports: ['69/udp'] });
    chmodSync(pair.folder, 0o755);
    pair.write('file', 'content');
    for (const node of NODES) {
      pair.spawn(
        node,
        `exec dnsmasq -k -C /dev/null --pid-file --port=0 --bind-dynamic --enable-tftp --tftp-root=${pair.folder}`,
      );
    }
    const download = `curl -sS -m 1 --noproxy '*' tftp://${VIRTUAL_IP}/file`;
    pair.spawn('client', repeated(download, 0.5));
    await pair.waitForPort(
      ({ port, state, isListening }) => port === 69 && state === 'never-answered' && isListening === true,
    );
    expect(await pair.isHealthy()).toBe(true);
    expect(await pair.baton('package move web')).toMatchObject({ code: 0 });
    expect([await pair.watchAlarms(), pair.owner]).toEqual([[], 'beta']);
    expect(await pair.run('client', download)).toContain('content');
  });
});
