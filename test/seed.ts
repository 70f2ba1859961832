/** Vitest loads this file before every test file, so that two runs of a property test try the same inputs. */

import { configureGlobal } from 'fast-check';

/** The seed of all randomized tests. The release tier sets `BATON_SEED` to a new value for each version of the code. */
export const SEED = Number(process.env['BATON_SEED'] ?? 1);
if (!Number.isInteger(SEED)) throw new Error(`BATON_SEED must be an integer, not "${process.env['BATON_SEED']}"`);

configureGlobal({ seed: SEED });
