/**
 * `npm run test:vm [NAME...]` runs the tests that the host's kernel cannot, in virtual machines with Debian's kernel.
 * It runs one machine at a time on an emulated processor, so that it works on any Linux host.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { VmCase, VmFixture } from './case.js';
import { VM_CASES } from './cases.js';
import { buildGuestImage } from './image.js';
import { vmSkipReason, fetchGuestPackages, type GuestPackages } from './kernel.js';
import type { VirtualMachine } from './machine.js';
import { VirtualMachine as Booted } from './machine.js';

const seconds = (from: number): string => `${((performance.now() - from) / 1000).toFixed(1)} s`;

async function runCase(one: VmCase, folder: string, image: string, of: GuestPackages): Promise<string | null> {
  const machines: VirtualMachine[] = [];
  const own = join(folder, one.name);
  mkdirSync(own);
  const fixture: VmFixture = {
    folder: own,
    boot: async (name, options = {}) => {
      const machine = await Booted.boot({ packages: of, image, folder: own, name, ...options });
      machines.push(machine);
      return machine;
    },
    report: (what) => console.log(`    ${what}`),
  };
  try {
    await one.run(fixture);
    return null;
  } catch (error) {
    return (error as Error).message;
  } finally {
    for (const machine of machines) await machine.end();
  }
}

async function main(names: readonly string[]): Promise<number> {
  const unknown = names.find((name) => !VM_CASES.some((one) => one.name === name));
  if (unknown !== undefined) {
    console.error(`there is no case ${unknown}; there are ${VM_CASES.map(({ name }) => name).join(', ')}`);
    return 2;
  }
  const reason = vmSkipReason();
  if (reason !== null) {
    console.log(`skipped: ${reason}`);
    return 0;
  }
  const folder = mkdtempSync(join(tmpdir(), 'baton-vm-'));
  try {
    const from = performance.now();
    const of = fetchGuestPackages();
    const image = join(folder, 'image.cpio');
    await buildGuestImage(image, of);
    console.log(`kernel ${of.release}, image built in ${seconds(from)}`);
    return await runAll(names, folder, image, of);
  } finally {
    if (process.env['BATON_VM_KEEP'] === undefined) rmSync(folder, { recursive: true, force: true });
    else console.log(`kept: ${folder}`);
  }
}

async function runAll(names: readonly string[], folder: string, image: string, of: GuestPackages): Promise<number> {
  let failures = 0;
  for (const one of VM_CASES.filter(({ name }) => names.length === 0 || names.includes(name))) {
    const reason = one.lacks?.() ?? null;
    if (reason !== null) {
      console.log(`skipped  ${one.name}: ${reason}`);
      continue;
    }
    console.log(`         ${one.name}: ${one.title}`);
    const from = performance.now();
    const wrong = await runCase(one, folder, image, of);
    console.log(`${wrong === null ? 'passed ' : 'FAILED '}  ${one.name} (${seconds(from)})`);
    if (wrong === null) continue;
    failures++;
    console.log(wrong.replace(/^/gm, '    '));
  }
  return failures === 0 ? 0 : 1;
}

process.exitCode = await main(process.argv.slice(2));
