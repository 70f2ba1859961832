/** Tests that the gate has an owner only while batond runs, so that a ruleset that is saved afterward loads again. */

import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { asRoot, isKernelBefore, Namespace } from './inside.js';
import type { FromWriter, ToWriter, WriterSetting } from './inside/gate-process.js';
import { NamespaceProcess } from './process.js';

const WRITER = new URL('./inside/gate-process.ts', import.meta.url);
const VIP = '10.77.0.100';
const YEAR_MS = 365 * 86_400_000;
const OWNED_FLAGS = isKernelBefore(6, 9) ? [0, 0] : [6, 6];

type Writer = NamespaceProcess<ToWriter, FromWriter>;
let ns: Namespace;

function startWriter(): Writer {
  const setting: WriterSetting = { addresses: [VIP], nics: ['eth0'], renewLateMaxMs: 1000, owned: true };
  const writer: Writer = new NamespaceProcess(ns, WRITER, JSON.stringify(setting));
  onTestFinished(() => writer.end());
  return writer;
}

function inspect(writer: Writer): Promise<FromWriter> {
  writer.send({ ask: 'inspect' });
  return writer.next(({ kind }) => kind === 'inspected');
}

async function writeAndRelease(held: string[], forMs: number | null): Promise<Writer> {
  const writer = startWriter();
  await writer.next(({ kind }) => kind === 'ready');
  writer.send({ ask: 'write', id: 1, held, forMs });
  writer.send({ ask: 'release' });
  return writer;
}

function answers(): boolean {
  try {
    ns.run('ping', '-c', '1', '-W', '0.2', VIP);
    return true;
  } catch {
    return false;
  }
}

const saveAndLoad = (): string => ns.run('nft', `flush ruleset\n${ns.run('nft', 'list', 'ruleset')}`);

describe.skipIf(!asRoot)('the ownership of the gate (needs root)', { timeout: 180_000 }, () => {
  beforeEach(() => {
    ns = new Namespace('owned', 'a');
    ns.ip('link add eth0 up type veth peer name far');
    ns.ip('link set far up');
    ns.ip('address add 10.77.0.1/24 dev eth0');
  });
  afterEach(() => ns.remove());

  it.each([
    ['closed', [], null],
    ['open without a lease', [VIP], YEAR_MS],
  ])('a gate that is %s stays so without an owner, and a saved copy opens nothing', async (_, held, forMs) => {
    ns.ip(`address add ${VIP}/32 dev eth0`);
    const first = await writeAndRelease(held, forMs);
    expect(await inspect(first)).toMatchObject({ wrong: [], held, flags: [0, 0] });
    await first.end();
    const saved = ns.run('nft', 'list', 'ruleset');
    expect(answers()).toBe(held.length > 0);

    const second = startWriter();
    await second.next(({ kind }) => kind === 'ready');
    expect(await inspect(second)).toMatchObject({ wrong: [], held, flags: OWNED_FLAGS });
    expect(answers()).toBe(held.length > 0);
    await second.end();

    ns.run('nft', `flush ruleset\n${saved}`);
    expect(answers()).toBe(false);
    const third = startWriter();
    await third.next(({ kind }) => kind === 'ready');
    expect(await inspect(third)).toMatchObject({ wrong: [], held: [], leftMs: 0 });
  });

  it('G6: an exiting daemon does not copy a running lease', async () => {
    expect(await inspect(await writeAndRelease([VIP], 600_000))).toMatchObject({ held: [VIP], flags: OWNED_FLAGS });
  });

  it('a ruleset that is saved after batond has stopped loads again', async () => {
    const folder = createTempDirectory('owned-gate');
    const at = (name: string): string => join(folder, name);
    writeFileSync(at('key'), randomBytes(32).toString('hex'), { mode: 0o600 });
    writeFileSync(
      at('cluster.yaml'),
      `cluster: shop
key: ${at('key')}
nets: { public: {} }
nodes: { alpha: { public: { primary: eth0, address: 10.77.0.1/24 } } }
packages: { web: { nodes: [alpha], resources: [{ address: ${VIP}, net: public }] } }`,
    );
    const places = ['--config', at('cluster.yaml'), '--run-dir', at('run'), '--state-dir', at('state')];
    const command = [process.execPath, 'bin/baton.js', 'daemon', '--node', 'alpha', ...places];
    const daemon = spawn('ip', ['netns', 'exec', ns.name, ...command], { stdio: 'ignore' });
    const exited = once(daemon, 'exit');
    try {
      await expect.poll(answers, { timeout: 60_000, interval: 200 }).toBe(true);
    } finally {
      daemon.kill();
      await exited;
      removeDirectory(folder);
    }
    expect(ns.run('nft', 'list', 'tables')).toContain('table inet baton');
    expect(saveAndLoad()).toBe('');
  });
});
