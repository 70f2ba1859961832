/** This program runs in the guest. It measures a move on the given set-up and bond, and prints one line of JSON. */

import { measureMove } from '../../drain/measure.js';
import type { BondMode, SetUpName } from '../../drain/set-ups.js';

const [name, bond] = process.argv.slice(2) as [SetUpName, BondMode];
process.stdout.write(`${JSON.stringify(await measureMove(name, bond))}\n`, () => process.exit());
