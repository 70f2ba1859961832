import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import {
  removeLeftoverLabs,
  labDirectory,
  isLeftoverLabName,
  nextLabNamePrefix,
  removeNamespace,
} from '../../../drivers/namespaces/names.js';
import { addNamespace } from '../../kit/namespace.js';
import { asRoot } from '../linux/inside.js';

/** Returns a process ID that is not in use. */
async function endedProcess(): Promise<number> {
  const child = spawn('true');
  await once(child, 'close');
  return child.pid!;
}

describe('namespace names of a lab', () => {
  it('each test network gets a new namespace name prefix that belongs to the current process', () => {
    const [a, b] = [nextLabNamePrefix(), nextLabNamePrefix()];
    expect(a).not.toBe(b);
    for (const prefix of [a, b]) {
      expect([isLeftoverLabName(prefix), isLeftoverLabName(`${prefix}-alpha`)]).toEqual([false, false]);
    }
  });

  it('a lab namespace counts as a leftover if its process has exited or its PID was reused', async () => {
    const pid = await endedProcess();
    expect(isLeftoverLabName(`bt${pid}-1a2b-0-alpha`)).toBe(true);
    expect(isLeftoverLabName(`bt${pid}-1a2b-0-lb-01`)).toBe(true);
    expect(isLeftoverLabName(`bt${pid}-1a2b-0`)).toBe(true);
    expect(isLeftoverLabName(`bt${process.pid}-0-0-alpha`)).toBe(true);
  });

  it.each([
    'blue',
    'bt',
    'bt-4711',
    'btrfs',
    'bt-h1-4711-0-alpha',
    'bt4711',
    'bt4711-x',
    'cni-1a2b',
    'bt99999999-1-0-alpha.beta',
  ])('a namespace that no lab created is never treated as a leftover: %s', (name) =>
    expect(isLeftoverLabName(name)).toBe(false),
  );

  it.skipIf(!asRoot)(
    'cleanup removes the namespaces and processes of killed labs, and leaves other namespaces alone (needs root)',
    async () => {
      const dead = `bt${await endedProcess()}-dead-0`;
      const foreign = `bt-names-${process.pid}`;
      const own = `${nextLabNamePrefix()}-alpha`;
      try {
        for (const name of [`${dead}-alpha`, foreign, own]) addNamespace(name);
        mkdirSync(labDirectory(dead));
        const sleeper = spawn('ip', ['netns', 'exec', `${dead}-alpha`, 'sleep', '60']);
        const ended = once(sleeper, 'close');
        await new Promise((resolve) => setTimeout(resolve, 200));
        expect(await removeLeftoverLabs()).toEqual(expect.arrayContaining([`${dead}-alpha`, dead]));
        await ended;
        expect([`${dead}-alpha`, foreign, own].map((name) => existsSync(`/run/netns/${name}`))).toEqual([
          false,
          true,
          true,
        ]);
        expect(existsSync(labDirectory(dead))).toBe(false);
      } finally {
        for (const name of [`${dead}-alpha`, foreign, own]) await removeNamespace(name);
        rmSync(labDirectory(dead), { recursive: true, force: true });
      }
    },
  );
});
