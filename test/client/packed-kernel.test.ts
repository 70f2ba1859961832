/** Tests the packed npm package as an integrator uses it: its types, its client and its schemas, against a pair on the kernel. */

import { execFile } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Ajv } from 'ajv';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { kernelLabUnavailableReason, NamespacesLab } from '../../drivers/namespaces/lab.js';
import { parseFault } from '../../drivers/scenario/scenario.js';
import { Baton, type NotificationMessage } from '../../src/client/index.js';
import { plainNetwork } from '../bench/network.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { poll, waitUntil } from '../kit/wait.js';
import { REPOSITORY_ROOT } from './project.js';

const NODES = ['alpha', 'beta'];
const ADDRESS = '10.77.0.100';
const reason = kernelLabUnavailableReason();
const run = promisify(execFile);

describe.skipIf(reason)(`a program that uses the packed package ${reason ?? ''}`, { tags: 'release' }, () => {
  // The directory is created late, because a suite that is filtered out runs no hook that would remove it.
  let project: string;
  let messagesFile: string;
  const lab = new NamespacesLab();
  const inProject = (file: string, ...args: string[]) => run(file, args, { cwd: project, maxBuffer: 1 << 26 });

  function errorsAgainst(schema: string, value: unknown): unknown {
    const text = readFileSync(join(project, 'node_modules/baton/dist/schemas', schema), 'utf8');
    const validate = new Ajv({ allowUnionTypes: true }).compile(JSON.parse(text) as object);
    return validate(JSON.parse(JSON.stringify(value))) ? [] : validate.errors;
  }

  beforeAll(async () => {
    project = createTempDirectory('integrator');
    messagesFile = join(project, 'messages');
    await run('npm', ['pack', '--silent', '--pack-destination', project], { cwd: REPOSITORY_ROOT });
    writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
    writeFileSync(messagesFile, '');
    const tarball = readdirSync(project).find((name) => name.endsWith('.tgz'))!;
    await run('npm', ['install', '--ignore-scripts', '--omit=optional', '--prefer-offline', `./${tarball}`], {
      cwd: project,
      env: { ...process.env, NODE_EXTRA_CA_CERTS: process.env['BATON_DOWNLOAD_CA_CERTS'] },
    });
    const notify = [{ exec: ['/bin/sh', '-c', `{ cat; echo; } >> ${messagesFile}`], severity: 'info' }];
    const packages = { web: { nodes: NODES, resources: [{ address: ADDRESS, net: 'public' }] } };
    await lab.build(
      plainNetwork(NODES, [ADDRESS], { timing: { nodeTimeout: '3s' }, quorum: 'none', packages, notify }),
    );
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    lab.begin();
  }, 600_000);
  afterAll(() => removeDirectory(project));
  afterAll(() => lab.destroy());

  test(
    'exactly one of two concurrent safe drains succeeds, and the client loses nothing',
    { timeout: 240_000 },
    async () => {
      const source = readFileSync(new URL('drain-job.ts', import.meta.url), 'utf8');
      writeFileSync(join(project, 'job.ts'), source.replace('../../src/client/index.js', 'baton'));
      const tsc = join(REPOSITORY_ROOT, 'node_modules/typescript/bin/tsc');
      await inProject(process.execPath, tsc, ...'--strict --module nodenext --target es2022 job.ts'.split(' '));
      await waitUntil('the package is served', () => lab.currentOwner(ADDRESS) !== null);
      const from = lab.now() + 2000;
      await lab.runUntil(from);
      const { stdout } = await inProject(process.execPath, 'job.js', ...NODES.map((node) => lab.pathOf(node, 'run')));
      expect(JSON.parse(stdout)).toEqual([['ok'], ['ok', 'would-stop-service'], ['ok', 'would-stop-service']]);
      const [probe] = lab.probes();
      expect(probe!.answered).toBeGreaterThan(0);
      expect(probe!.gaps.filter(({ toMs }) => toMs > from)).toEqual([]);
    },
  );

  test('real documents and messages match the schemas, before and after a failure', { timeout: 120_000 }, async () => {
    const active = lab.currentOwner(ADDRESS)!;
    const standby = NODES.find((node) => node !== active)!;
    const client = new Baton({ runDir: lab.pathOf(standby, 'run') });
    const healthy = await client.statusDocument();
    await lab.injectFault(parseFault(`power-off ${active}`));
    const messages = () =>
      readFileSync(messagesFile, 'utf8')
        .split('\n')
        .filter(Boolean)
        .map((line) => JSON.parse(line) as NotificationMessage);
    const message = await poll(() => messages().find((it) => it.failovers));
    expect(message?.failovers).toEqual([{ package: 'web', from: active, to: standby, cause: 'node-lost' }]);
    const failed = await client.statusDocument();
    await client.ask({ ask: 'node-halt', node: standby, force: true });
    const down = await client.statusDocument();
    client.close();
    expect([healthy.severity, failed.severity, down.packages[0]!.state]).toEqual(['ok', 'warning', 'halted']);
    for (const document of [healthy, failed, down]) expect(errorsAgainst('status.json', document)).toEqual([]);
    for (const message of messages()) expect(errorsAgainst('notification.json', message)).toEqual([]);
    expect(errorsAgainst('status.json', { ...healthy, severity: 'fine' })).not.toEqual([]);
  });
});
