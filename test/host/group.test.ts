import { chmodSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { Cluster } from '../../src/base/cluster.js';
import { retryGroupLookupUntilFound, lookUpGroupId, checkSocketGroup } from '../../src/host/group.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';

/** A fake `getent` takes the place of a directory server behind the host's name service. */
describe('the group of the control socket', () => {
  let folder: string;
  const getent = (script: string): void => {
    writeFileSync(join(folder, 'getent'), `#!/bin/sh\n${script}\n`);
    chmodSync(join(folder, 'getent'), 0o755);
  };
  beforeEach(() => {
    folder = createTempDirectory('getent');
    vi.stubEnv('PATH', `${folder}${delimiter}${process.env['PATH']}`);
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    removeDirectory(folder);
  });

  it('a local group is resolved without the name service', async () => {
    getent('exit 1');
    expect(await lookUpGroupId('root')).toBe(0);
  });

  it('a directory group is resolved through the name service', async () => {
    getent('[ "$1 $2" = "group operators" ] && echo "operators:*:70123:anna"');
    expect(await lookUpGroupId('operators')).toBe(70123);
  });

  it.each([
    ['the group does not exist', 'exit 2', 'there is no group operators on this host'],
    ['the name service fails', 'exit 3', 'the lookup of group operators failed'],
    ['the name service hangs', 'exec sleep 30', 'the lookup of group operators timed out after 0.3 s'],
  ])('the group lookup returns a clear error when %s', async (_, script, text) => {
    getent(script);
    expect(await lookUpGroupId('operators', 300)).toMatchObject({ text });
  });

  it("an unknown group is also reported with the host's real getent", async () => {
    rmSync(join(folder, 'getent'), { force: true });
    const findings = await checkSocketGroup({ group: 'baton-no-such-group' } as Cluster);
    expect(findings).toMatchObject([{ severity: 'error', fix: 'run: groupadd baton-no-such-group' }]);
  });

  it('the group lookup is retried until the name service knows the group', async () => {
    getent('exit 2');
    const refused: string[] = [];
    const end = retryGroupLookupUntilFound(
      'operators',
      (gid) => found.push(gid),
      (why) => refused.push(why),
      10,
    );
    const found: number[] = [];
    await vi.waitFor(() => expect(refused).not.toEqual([]));
    getent('echo "operators:*:70123:"');
    await vi.waitFor(() => expect(found).toEqual([70123]));
    end();
  });
});
