/**
 * Starts real daemons on one state directory. Two of them would be one voter with two states, and could vote twice in a
 * term (rule E5).
 */

import { spawn, type ChildProcess } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { asRoot, Namespace } from '../../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';

const baton = fileURLToPath(new URL('../../../bin/baton.js', import.meta.url));
const TIMEOUT_MS = 90_000;

describe.skipIf(!asRoot)('the state directory (needs root: network namespaces)', { timeout: TIMEOUT_MS }, () => {
  const folder = createTempDirectory('lock');
  const at = (name: string): string => join(folder, name);
  const started: ChildProcess[] = [];
  let ns: Namespace;

  beforeAll(() => {
    ns = new Namespace('lock', 'a');
    ns.ip('link add eth0 type veth peer name far');
    writeFileSync(at('key'), `${'0123456789abcdef'.repeat(4)}\n`, { mode: 0o600 });
    writeFileSync(
      at('cluster.yaml'),
      `{ cluster: shop, key: ${at('key')}, nets: { public: {} }, nodes: { alpha: { public: { primary: eth0 } } } }\n`,
    );
  });
  afterAll(() => {
    for (const child of started) child.kill('SIGKILL');
    ns.remove();
    removeDirectory(folder);
  });

  /** Starts a daemon, and resolves when it is ready or with its error output when it exits. */
  function start(runDir: string): Promise<{ child: ChildProcess; refusal?: string }> {
    const places = ['--config', at('cluster.yaml'), '--run-dir', at(runDir), '--state-dir', at('state')];
    const command = [process.execPath, baton, 'daemon', '--node', 'alpha', ...places];
    const child = spawn('ip', ['netns', 'exec', ns.name, ...command], { stdio: ['ignore', 'pipe', 'pipe'] });
    started.push(child);
    let stderr = '';
    child.stderr.on('data', (text) => (stderr += String(text)));
    return new Promise((resolve) => {
      child.stdout.on('data', (text) => String(text).includes('"msg":"ready"') && resolve({ child }));
      child.on('close', () => resolve({ child, refusal: stderr }));
    });
  }

  it('only one of two daemons gets the state directory lock, even with different run directories, and a kill releases it', async () => {
    const both = await Promise.all([start('run'), start('other-run')]);
    const refusals = both.flatMap(({ refusal }) => refusal ?? []);
    expect(refusals).toEqual([
      `baton: another batond is using the state directory ${at('state')}\nbaton: Stop that batond first. To run with --shadow beside it, pass a separate --run-dir and --state-dir.\n`,
    ]);
    const { child } = both.find(({ refusal }) => refusal === undefined)!;
    const ended = new Promise((resolve) => child.on('close', resolve));
    child.kill('SIGKILL');
    await ended;
    expect((await start('run')).refusal).toBeUndefined();
  });
});
