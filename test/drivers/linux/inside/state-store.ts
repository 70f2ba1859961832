/** Code that state-store-kernel.test.ts runs in a separate process, which the test may kill. */

import { StateStore } from '../../../../drivers/linux/storage/state-store.js';

/** Stores two records, one after the other. */
export async function storeTwo(folder: string): Promise<void> {
  let told: () => void = () => undefined;
  const store = new StateStore(folder, () => told());
  await store.prepare();
  for (const term of [1, 2]) {
    await new Promise<void>((resolve) => {
      told = resolve;
      store.store(term, { term });
    });
  }
}
