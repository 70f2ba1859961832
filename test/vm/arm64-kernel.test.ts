/**
 * Installs the arm64 package in a guest with Debian 13's kernel for 16 KB pages, as a Raspberry Pi 5 has them.
 *
 * In CI, test/packaging/portability-kernel.test.ts and test/vm/debian-12-kernel.test.ts cover this feature.
 * @module-tag release
 */

import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { buildArm64Deb } from '../deb/root.js';
import { directoryForTest } from '../kit/scoped-directory.js';
import { EXPECTED_FAILOVERS } from '../platforms/failovers.js';
import { buildArm64Image } from './arm64-image.js';
import type { Arm64Observations } from './guest/arm64.js';
import { fetchArm64Kernel } from './kernel.js';
import { VirtualMachine } from './machine.js';

/** The directory of an unpacked linux-arm64 release from nodejs.org. */
const NODE = process.env['BATON_ARM64_NODE'];

test.skipIf(NODE === undefined)(
  'S1: on arm64, the address survives a move, a hung daemon and a power loss, and two nodes never answer at once (needs BATON_ARM64_NODE)',
  { timeout: 3_600_000 },
  async () => {
    const folder = directoryForTest('arm64');
    const kernel = fetchArm64Kernel();
    const image = join(folder, 'image.cpio');
    buildArm64Image(image, kernel, buildArm64Deb('1.0-1', folder, NODE!), folder);
    const machine = await VirtualMachine.boot({ kernel, image, folder, name: 'guest', memoryMb: 2560 });
    onTestFinished(() => machine.end());

    expect(await machine.runOrThrow('uname -m; grep -m1 KernelPageSize /proc/self/smaps')).toMatch(
      /^aarch64\n.* 16 kB/,
    );
    await machine.runOrThrow('/DEBIAN/preinst install && /DEBIAN/postinst configure');
    expect(await machine.runOrThrow('ls /usr/lib/baton/current/dist/bundles')).toContain('engine.arm64.v8');

    const output = await machine.runOrThrow('node dist/test/vm/guest/arm64.js');
    const { failovers, diagnostics } = JSON.parse(output.trimEnd().split('\n').at(-1)!) as Arm64Observations;
    expect(failovers, diagnostics).toMatchObject(EXPECTED_FAILOVERS);
    expect(failovers!.move.answered).toBeGreaterThan(1000);
  },
);
