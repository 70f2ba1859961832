/** Defines a test case that runs in a virtual machine, and the fixture that it receives. */

import type { ImageExtension } from './image.js';
import type { VirtualMachine, VirtualMachineOptions } from './machine.js';
import type { RecipeLab, RecipeLabOptions } from './recipe/lab.js';

export interface VmFixture {
  /** Boots another machine, which is shut down when the case ends. */
  boot(
    name: string,
    options?: Partial<Pick<VirtualMachineOptions, 'cards' | 'namespace' | 'memoryMb' | 'image' | 'disks'>>,
  ): Promise<VirtualMachine>;
  /** A folder on this host for the case's files. It is temporary. */
  folder: string;
  /** Prints a measurement in the test report. */
  report(what: string): void;
}

export interface VmCase {
  name: string;
  title: string;
  extendImage?: ImageExtension;
  /** Runs the case, and throws an error if it fails. */
  run: (fixture: VmFixture) => Promise<void>;
}

/** A case that runs a recipe on Debian servers. */
export interface RecipeCase {
  name: string;
  title: string;
  lab: RecipeLabOptions;
  run: (lab: RecipeLab, report: (what: string) => void) => Promise<void>;
}

export function assertThat(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(message);
}
