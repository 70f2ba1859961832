import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { awaitGroup, findGroup, groupFindings } from '../../src/daemon/group.js';
import type { Cluster } from '../../src/config/cluster.js';

/** As an ordinary client sees it: a `getent` of our own stands for a directory server behind the host's name service. */
describe('the group of the control socket', () => {
  let folder: string;
  const getent = (script: string): void => {
    writeFileSync(join(folder, 'getent'), `#!/bin/sh\n${script}\n`);
    chmodSync(join(folder, 'getent'), 0o755);
  };
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'baton-getent-'));
    vi.stubEnv('PATH', `${folder}${delimiter}${process.env['PATH']}`);
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });

  it('is found in the local file without asking anybody', async () => {
    getent('exit 1');
    expect(await findGroup('root')).toBe(0);
  });

  it('is found by the name service', async () => {
    getent('[ "$1 $2" = "group operators" ] && echo "operators:*:70123:anna"');
    expect(await findGroup('operators')).toBe(70123);
  });

  it.each([
    ['nobody knows it', 'exit 2', 'there is no group operators on this host'],
    ['the name service fails', 'exit 3', 'the name service failed to say who operators is'],
    ['the name service hangs', 'exec sleep 30', 'the name service did not say within 0.3 s who operators is'],
  ])('is told of where %s', async (_, script, text) => {
    getent(script);
    expect(await findGroup('operators', 300)).toMatchObject({ text: `group: ${text}` });
  });

  it('is told of by the host’s own getent, too', async () => {
    rmSync(join(folder, 'getent'), { force: true });
    const findings = await groupFindings({ group: 'baton-no-such-group' } as Cluster);
    expect(findings).toMatchObject([{ severity: 'error', fix: 'do: groupadd baton-no-such-group' }]);
  });

  it('is waited for until the name service knows it', async () => {
    getent('exit 2');
    const refused: string[] = [];
    const end = awaitGroup(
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
