import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { checkConfigText } from '../../../src/daemon/startup/config-text-check.js';
import { findCommandScripts } from '../../../src/host/trust/command-scripts.js';
import {
  checkConfigFilePermissions,
  checkFilePermissions,
  describeUnsafeFile,
} from '../../../src/host/trust/unsafe-files.js';
import { TWO_NODE_CONFIG } from '../../config/two-nodes.js';
import { directoryForTest } from '../../kit/scoped-directory.js';

/** Creates the file `d/f` below the sticky /tmp, and then runs the shell code beside `d`. */
function prepare(code = ''): string {
  const folder = directoryForTest('trust', '/tmp');
  execFileSync('/bin/sh', ['-ec', `umask 022; mkdir d; touch d/f; ${code}`], { cwd: folder });
  return `${folder}/d/f`;
}

const withProgram = (program: string): string =>
  TWO_NODE_CONFIG.replace('resources: [', `exclusive: false, resources: [${program}, `);
const withPackageKey = (key: string): string => TWO_NODE_CONFIG.replace('resources: [', `${key}, resources: [`);
const everyKindOfCommand = (command: string): string[] => [
  withProgram(`{ service: ${command} }`),
  withProgram(`{ exec: { start: /bin/true, stop: ${command} } }`),
  withPackageKey(`checks: [{ command: ${command} }]`),
  withPackageKey(`copy: [{ path: /srv, when: ${command} }]`),
  withPackageKey(`copy: [{ path: /srv, ssh: ${command} }]`),
  `${TWO_NODE_CONFIG}fenceAgents: [{ command: ${command} }]\n`,
  `${TWO_NODE_CONFIG}notify: [{ exec: ${command} }]\n`,
];

/** Returns why alpha refuses to load the text, or an empty string. */
async function refusal(
  running: string,
  text: string,
  { own = running, path = prepare(), fallback = null as string | null } = {},
): Promise<string> {
  writeFileSync(path, own);
  const local = { path, text: own, fallback };
  const { read, problems } = await checkConfigText({
    ask: 'check',
    text,
    running: parseCluster(running),
    node: 'alpha',
    looksAtHost: false,
    local,
  });
  return read === null ? problems.join() : '';
}

test.each([
  [['/bin/sh', '/s', '/data'], ['/s']],
  [['/bin/bash', '-euo', 'pipefail', '--', 's'], ['/s']],
  [['/usr/bin/env', '-u', 'A', 'B=/data', 'python3.11', '-W', 'ignore', '/s'], ['/s']],
  [['/usr/bin/timeout', '-k', '1', '5', 'nice', '-n', '1', '/s', '/data'], ['/s']],
  [['/usr/bin/flock', '/run/lock/data', 'perl', '-w', '/s'], ['/s']],
  [
    ['/bin/sh', '-ec', '. /a; cd /b && exec "./s" > /data 2>&1'],
    ['/a', '/b/./s'],
  ],
  [['/usr/bin/awk', '-f', '/s', '/data'], ['/s']],
  [['/usr/bin/java', '-Xmx1g', '-jar', '/s', '/data'], ['/s']],
  [['/usr/bin/python3', '-m', 'http.server', '/data'], []],
  [['/bin/sh', '-c', 'echo $(date) >> /data', '/data'], []],
  [['/bin/cat', '/data'], []],
])('the command %j executes %j', (command, paths) => {
  expect(findCommandScripts(command).map(({ path }) => path)).toEqual(paths);
});

describe.skipIf(process.getuid?.() !== 0)('file permissions (needs root)', () => {
  test.each([
    ['', /^$/],
    ['chmod 1777 d', /^$/],
    ['chmod 666 d/f', /chmod go-w \S+\/d\/f$/],
    ['chmod 664 d/f; chgrp 65534 d/f', /group 65534/],
    ['chown 65534 d/f', /chown root \S+\/d\/f$/],
    ['chmod 777 d', /chmod go-w \S+\/d$/],
    ['mkdir -m 777 e; mv d/f e; ln -s ../e/f d/f', /chmod go-w \S+\/e$/],
    ['mkdir -p e/g; touch f e/f; chmod 666 e/f; ln -s e/g l; ln -sf ../l/../f d/f', /chmod go-w \S+\/e\/f$/],
    ['chmod 1777 d; mv d/f .; ln -s ../f d/f; chown -h 65534 d/f', /chown -h root/],
  ])('after "%s", the finding about the configuration file matches %s', async (code, expected) => {
    expect((await checkConfigFilePermissions(prepare(code))).map(describeUnsafeFile).join()).toMatch(expected);
  });

  test('a writable script is refused in every kind of new command, and only reported in an active one', async () => {
    for (const text of everyKindOfCommand(`[/bin/sh, ${prepare('chmod 666 d/f')}]`)) {
      expect(await refusal(TWO_NODE_CONFIG, text)).toContain('chmod go-w');
      expect(await refusal(text, `${text}timing: calm\n`)).toBe('');
      expect((await checkFilePermissions(prepare(), parseCluster(text), 'alpha')).findings).toHaveLength(1);
    }
  });

  test('a script may belong to the user that runs it', async () => {
    const service = `service: [/bin/sh, ${prepare('chown nobody d/f')}]`;
    expect(await refusal(TWO_NODE_CONFIG, withProgram(`{ ${service}, user: nobody }`))).toBe('');
    expect(await refusal(TWO_NODE_CONFIG, withProgram(`{ ${service}, user: daemon }`))).toContain('is owned by');
  });
});

describe('commandsFrom: local-file', () => {
  const on = (text: string): string => `${text}commandsFrom: local-file\n`;
  const running = on(TWO_NODE_CONFIG);
  const service = on(withProgram('{ service: /bin/web }'));

  test('a privileged setting is loaded only if the local file has it', async () => {
    const texts = [
      ...everyKindOfCommand('[/bin/true]'),
      ...['{ systemd: a.service }', '{ ocf: { agent: "ocf:heartbeat:Dummy" } }', '{ hostname: a }'].map(withProgram),
      ...['log: { file: /etc/a }', 'group: users', 'console: {}', 'notify: [{ syslog: /run/a }]'].map(
        (line) => `${TWO_NODE_CONFIG}${line}\n`,
      ),
      TWO_NODE_CONFIG.replace(/quorum.*/, 'quorum: { arbiter: { disk: /dev/a } }'),
      TWO_NODE_CONFIG.replace('key: /etc/baton', '"key": /srv'),
    ];
    for (const text of texts.map(on)) {
      expect(await refusal(running, text), text).toContain('this node has commandsFrom');
      expect(await refusal(running, text, { own: text }), text).toBe('');
    }
  });

  test('a command is new if it loses its user or gains this node', async () => {
    expect(await refusal(service.replace('/bin/web', '/bin/web, user: nobody'), service)).toContain('a program');
    expect(await refusal(service.replace('[alpha, beta]', '[beta]'), service)).toContain('a program');
  });

  test('a peer can change addresses, remove commands, and roll back during probation', async () => {
    expect(await refusal(service, running.replace('0.100', '0.101'))).toBe('');
    expect(await refusal(running, service, { fallback: service })).toBe('');
  });

  test('only a local file with safe permissions turns the setting off', async () => {
    const off = TWO_NODE_CONFIG;
    expect(await refusal(running, off, { fallback: off })).toContain('turns that setting off');
    expect(await refusal(running, off, { own: off, path: prepare('chmod 666 d/f') })).toContain('chmod go-w');
    expect(await refusal(running, off, { own: off })).toBe('');
  });
});
