/**
 * Refuses a Node.js that is too old, before any other file is loaded. A missing built-in could otherwise first throw during
 * a failover. This file must therefore run on older versions too.
 */
'use strict';

/** `engines` in package.json names the same version. */
const NODE_MAJOR = 26;

function exitIfNodeIsTooOld() {
  const version = process.versions.node;
  if (Number.parseInt(version, 10) >= NODE_MAJOR) return;
  console.error(
    `baton needs Node.js ${NODE_MAJOR} or newer, but ${process.execPath} is version ${version}. Get it from https://nodejs.org.`,
  );
  process.exit(1);
}

module.exports = { exitIfNodeIsTooOld };
