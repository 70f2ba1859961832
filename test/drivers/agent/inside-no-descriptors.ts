/** A child process for runner-slow.test.ts. It uses up all file descriptors, runs a program and prints the outcome. */

import { openSync } from 'node:fs';
import { AgentRunner } from '../../../drivers/agent/runner.js';

const command = [process.argv[2]!];
const runner = new AgentRunner(({ outcome }) => console.log(JSON.stringify(outcome)));
try {
  for (;;) openSync('/dev/null', 'r');
} catch {
  const rest = { stdin: '', environment: {}, withinMs: 5000, outputMax: 1000, secrets: [] };
  runner.run({ kind: 'run-agent', id: 'fence 1', command, ...rest });
}
