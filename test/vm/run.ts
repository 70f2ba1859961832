/**
 * `npm run test:vm [NAME...]` runs the tests that the host's kernel cannot, in virtual machines with Debian 12's
 * kernel. It runs one case at a time on emulated processors, so that it needs no hardware virtualization.
 */

import type { RecipeCase, VmCase } from './case.js';
import { VM_CASE_NAMES, VM_CASES } from './cases.js';
import { withVmFixture } from './fixture.js';
import { withRecipeLab } from './recipe/lab.js';

async function passes(vmCase: VmCase | RecipeCase): Promise<boolean> {
  const { name, title } = vmCase;
  console.log(`         ${name}: ${title}`);
  const from = performance.now();
  const elapsed = (): string => `${((performance.now() - from) / 1000).toFixed(1)} s`;
  try {
    const report = (what: string): void => console.log(`    ${what} (at ${elapsed()})`);
    if ('lab' in vmCase) await withRecipeLab(vmCase.lab, (lab) => vmCase.run(lab, report));
    else await withVmFixture('6.1', vmCase.run, vmCase.extendImage);
    console.log(`passed   ${name} (${elapsed()})`);
    return true;
  } catch (error) {
    console.log(`FAILED   ${name} (${elapsed()})\n${(error as Error).message.replace(/^/gm, '    ')}`);
    return false;
  }
}

async function main(names: readonly string[]): Promise<number> {
  const unknown = names.find((name) => !VM_CASE_NAMES.includes(name));
  if (unknown !== undefined) {
    console.error(`There is no case ${unknown}. The cases are ${VM_CASE_NAMES.join(', ')}.`);
    return 2;
  }
  let exitCode = 0;
  for (const one of VM_CASES.filter(({ name }) => names.length === 0 || names.includes(name))) {
    if (!(await passes(one))) exitCode = 1;
  }
  return exitCode;
}

process.exitCode = await main(process.argv.slice(2));
