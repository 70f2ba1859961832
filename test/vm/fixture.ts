/** Gives a test its virtual machines, and removes them and their files afterward. */

import { join } from 'node:path';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import type { VmFixture } from './case.js';
import { buildGuestImage, type ImageExtension } from './image.js';
import { fetchGuestKernel, type KernelVersion } from './kernel.js';
import { VirtualMachine } from './machine.js';

export async function withVmFixture<T>(
  version: KernelVersion,
  run: (fixture: VmFixture) => Promise<T>,
  extendImage?: ImageExtension,
): Promise<T> {
  const kernel = fetchGuestKernel(version);
  const folder = createTempDirectory('vm');
  const image = join(folder, 'image.cpio');
  const machines: VirtualMachine[] = [];
  try {
    await buildGuestImage(image, kernel, extendImage);
    return await run({
      folder,
      boot: async (name, options = {}) => {
        const machine = await VirtualMachine.boot({ kernel, image, folder, name, ...options });
        machines.push(machine);
        return machine;
      },
      report: (what) => console.log(`    ${what}`),
    });
  } finally {
    for (const machine of machines) await machine.end();
    if (process.env['BATON_VM_KEEP'] === undefined) removeDirectory(folder);
    else console.log(`kept: ${folder}`);
  }
}
