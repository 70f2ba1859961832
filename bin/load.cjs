/**
 * Runs one of the bundles that `bundle.mjs` made, with the code that V8 compiled of it beforehand. A thread or process of batond begins
 * with this file, and has the name of its bundle as its argument. It is CommonJS because Node's loader of ES modules would cost each of
 * them time and memory.
 */
'use strict';
const { readFileSync } = require('node:fs');
const { join } = require('node:path');
const { Script } = require('node:vm');

const BUNDLES = join(__dirname, '../dist/bundles');

/** V8 passes over code that another version of it has compiled, and compiles as usual. */
function scriptOf(name, cachedData) {
  const filename = join(BUNDLES, `${name}.js`);
  const text = `(function (module, require, __dirname) {${readFileSync(filename, 'latin1')}\n})`;
  return new Script(text, { filename, cachedData });
}

function compiledOf(name) {
  try {
    return readFileSync(join(BUNDLES, `${name}.v8`));
  } catch {
    return undefined;
  }
}

/** Returns what the bundle exports. */
function load(name) {
  const bundle = { exports: {} };
  scriptOf(name, compiledOf(name)).runInThisContext()(bundle, require, BUNDLES);
  return bundle.exports;
}

module.exports = { BUNDLES, load, scriptOf };
if (require.main === module) load(process.argv[2]);
