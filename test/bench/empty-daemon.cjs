/**
 * A baseline program that starts like batond but does no work. It starts two threads, and a child process if given the
 * argument `reader`, then prints its CPU usage.
 */
'use strict';
const { fork } = require('node:child_process');
const { once } = require('node:events');
const { readFileSync } = require('node:fs');
const { Worker, parentPort } = require('node:worker_threads');

if (parentPort) {
  parentPort.postMessage('up');
} else if (process.send) {
  process.send('up', () => process.exit());
} else {
  const reader = process.argv.includes('reader') && once(fork(process.argv[1]), 'exit');
  const threads = ['engine', 'hands'].map((name) => once(new Worker(process.argv[1], { name }), 'message'));
  void Promise.all([reader, ...threads]).then(() => {
    console.log(JSON.stringify({ ...process.cpuUsage(), stat: readFileSync('/proc/self/stat', 'utf8') }));
    process.exit();
  });
}
