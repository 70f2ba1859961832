import { test } from 'vitest';
import { compileLabProgram } from '../../drivers/namespaces/lab-program.js';
import { expectHardened } from './hardening.js';

test.each(['socket.node', 'baton-keeper', 'baton-device'])('%s is hardened', (name) => {
  expectHardened(`build/Release/${name}`);
});

test.each(['prober', 'line'] as const)("the lab's %s is hardened", async (name) => {
  expectHardened(await compileLabProgram(name));
});
