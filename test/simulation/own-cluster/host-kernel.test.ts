import { mkdirSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { kernelLabUnavailableReason } from '../../../drivers/namespaces/prerequisites.js';
import { runConditions } from '../../../src/simulation/run-conditions.js';
import { expectToPassOnKernel } from '../../kernel-scenario.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { PAIR, scenarioFor } from './fixture.js';

const kernelTest = test.skipIf(kernelLabUnavailableReason() !== null);

/** Installs a command that leaves traces. batond runs it only from a directory that root alone can write. */
function installCommand(script: string) {
  const folder = createTempDirectory('own', '/run');
  onTestFinished(() => removeDirectory(folder));
  const [command, traces] = [`${folder}/command`, `${folder}/traces`];
  mkdirSync(traces);
  writeFileSync(command, `#!/bin/sh\ncd ${traces}\n${script}\n`, { mode: 0o755 });
  return { command, traces };
}

kernelTest('nothing from a named file is run or written', async (context) => {
  const { command, traces } = installCommand('touch ran');
  const file = `${PAIR}      - exec: { start: ${command}, stop: ${command}, monitor: ${command} }
      - script: ${command}
      - service: ${command}
      - systemd: baton-no-such.service
    exclusive: false
    checks: [{ command: ${command}, every: 500ms }]
    hooks: [{ on: active, command: ${command} }]
notify: [{ exec: [${command}] }]
log: { file: ${traces}/log }
`;
  const steps = `steps:
  - { at: 1s, expect: { within: 9s, served: [vip] } }
  - { at: 3s, ask: 'lb-01: apply --cold ./cluster.yaml' }
  - { at: 5s, fault: service-off lb-01 vip, expect: { within: 8s, holder: { vip: lb-02 }, programs: { lb-02.vip: 4 } } }
until: 13s`;
  await expectToPassOnKernel(scenarioFor(file, steps), context);
  expect(readdirSync(traces)).toEqual([]);
});

kernelTest("a scenario's own commands are listed, and run apart from the host", async (context) => {
  const namespaces = ['pid', 'mnt', 'uts', 'ipc'].map((kind) => `/proc/self/ns/${kind}`);
  const { command, traces } = installCommand(
    `readlink ${namespaces.join(' ')} > namespaces; ls /run/systemd > systemd; true`,
  );
  const scenario = scenarioFor(
    `${PAIR}      - script: ${command}\n    exclusive: false\n`,
    'steps: [{ at: 1s, expect: { within: 7s, served: [vip] } }]\nuntil: 8s',
  );
  delete scenario.clusterFile;
  expect(runConditions(scenario, 'kernel').hostCommands).toContain(`${command} start`);
  await expectToPassOnKernel(scenario, context);
  const seen = readFileSync(`${traces}/namespaces`, 'utf8').trim().split('\n');
  expect(seen.map((name, i) => name === readlinkSync(namespaces[i]!))).toEqual([false, false, false, false]);
  expect(readFileSync(`${traces}/systemd`, 'utf8')).toBe('');
});
