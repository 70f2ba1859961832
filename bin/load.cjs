/**
 * Runs one of the bundles that `bundle.mjs` built, using its precompiled V8 code cache. Each thread or process of
 * batond starts with this file and gets the name of its bundle as an argument. The file is CommonJS because Node's ES
 * module loader would cost each of them time and memory.
 */
'use strict';
const { readFileSync } = require('node:fs');
const { join } = require('node:path');
const { Script } = require('node:vm');

const BUNDLES = join(__dirname, '../dist/bundles');

/** Creates the script for a bundle. V8 ignores a code cache from another V8 version and compiles as usual. */
function scriptOf(name, cachedData) {
  const filename = join(BUNDLES, `${name}.js`);
  const text = `(function (module, require, __dirname) {${readFileSync(filename, 'latin1')}\n})`;
  return new Script(text, { filename, cachedData });
}

/** V8 accepts a code cache from another architecture and then crashes, so the architecture is part of the name. */
function codeCachePath(name) {
  return join(BUNDLES, `${name}.${process.arch}.v8`);
}

function readCodeCache(name) {
  try {
    return readFileSync(codeCachePath(name));
  } catch {
    return undefined;
  }
}

/** Runs a bundle and returns its exports. */
function load(name) {
  const bundle = { exports: {} };
  scriptOf(name, readCodeCache(name)).runInThisContext()(bundle, require, BUNDLES);
  return bundle.exports;
}

module.exports = { BUNDLES, codeCachePath, load, scriptOf };
if (require.main === module) load(process.argv[2]);
