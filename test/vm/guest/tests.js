/** `node tests.js FILE TITLE...` runs those tests of a compiled file whose names contain one of the titles. */

import { runTests } from 'vitest';

const [file, ...titles] = process.argv.slice(2);
await import(file);
process.exit((await runTests(titles)) === 0 ? 0 : 1);
