/** A required check stops a package on its only node, while a client holds idle connections. */

import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { kernelLabUnavailableReason, NamespacesLab } from '../../../drivers/namespaces/lab.js';
import { directoryForSuite } from '../../kit/scoped-directory.js';
import { addressPackage, connectionsNetwork, Endpoint, VIRTUAL_IPS } from './site.js';

const COUNT = 5;
/** This is longer than baton waits before it closes the connections. */
const LONG_STOP_MS = 18_000;
const patience = { timeout: 40_000, interval: 100 };
const reason = kernelLabUnavailableReason();

describe.skipIf(reason !== null)(`a package that a required check has stopped ${reason ?? ''}`, () => {
  const lab = new NamespacesLab();
  const fault = join(directoryForSuite('stopped-by-check'), 'fault');
  let server: Endpoint;
  let client: Endpoint;

  const baton = async (words: string): Promise<string> => (await lab.runCommand('alpha', words.split(' '))).stdout;
  const untilState = (state: string): Promise<void> =>
    vi.waitFor(() => expect(lab.journal().findLast(({ event }) => event === 'package')?.to).toBe(state), patience);
  async function setCheck(result: 'fails' | 'passes'): Promise<void> {
    if (result === 'fails') writeFileSync(fault, 'cannot log in with hunter22\n');
    else rmSync(fault);
    await untilState(result === 'fails' ? 'halted' : 'running');
  }

  beforeAll(async () => {
    const command = ['/bin/sh', '-c', `! cat ${fault} 2>/dev/null # password=hunter22`];
    const checks = [{ command, required: true, every: '200ms', timeout: '5s', fall: 1, rise: 1 }];
    lab.watchOnly([]);
    await lab.build(connectionsNetwork(['alpha'], { db: addressPackage(['alpha'], [VIRTUAL_IPS[4]], { checks }) }));
    await lab.startDaemon('alpha');
    server = await Endpoint.serve(lab, 'alpha');
    await untilState('running');
    client = await Endpoint.read(lab, 'client', VIRTUAL_IPS[4], COUNT);
  });
  afterAll(async () => {
    await Promise.all([server.stop(), client.stop()]);
    await lab.destroy();
  });

  it("shows the check's last line without the password, and keeps its connections through a short stop", async () => {
    await setCheck('fails');
    expect(await baton('status')).toMatch(/'cat \.\.\.'\) printed on alpha: cannot log in with \*\*\*/);
    writeFileSync(fault, 'first line\nthe disk is full\n');
    await vi.waitFor(
      async () => expect(await baton('why db')).toMatch(/output .* on alpha: the disk is full/),
      patience,
    );
    await setCheck('passes');
    expect(await baton('status --json')).not.toContain('checkOutput');
    expect([server.endedAt, client.endedAt]).toEqual([[], []]);
  });

  it('keeps its connections while an operator has halted it too', { tags: 'release' }, async () => {
    await setCheck('fails');
    await baton('package halt db');
    await sleep(LONG_STOP_MS);
    rmSync(fault);
    await vi.waitFor(async () => expect(await baton('package start db')).not.toBe(''), patience);
    await untilState('running');
    expect([server.endedAt, client.endedAt]).toEqual([[], []]);
  });

  it(
    'closes its connections after a long stop, and resets their clients on its return',
    { tags: 'release' },
    async () => {
      await setCheck('fails');
      await vi.waitFor(() => expect(server.endedAt).toHaveLength(COUNT), patience);
      await setCheck('passes');
      await vi.waitFor(() => expect(client.endedAt).toHaveLength(COUNT), patience);
      expect(lab.journal()).toContainEqual(
        expect.objectContaining({ event: 'connections-reset', cause: 'check-failed' }),
      );
    },
  );
});
