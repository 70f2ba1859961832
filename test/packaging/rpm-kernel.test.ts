/** Builds the RPM package, unpacks it and runs the unpacked baton. `npm run test:deb -- rpm` installs and upgrades it. */

import { execFileSync, spawnSync } from 'node:child_process';
import { readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { buildCommit } from '../../src/config/version.js';
import { describeNodeEndOfLife } from '../../src/host/node-support.js';
import { MINIMUM_VERSIONS } from '../../src/host/platform.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { expectHardened } from './hardening.js';

const hasRpm = spawnSync('rpmbuild', ['--version']).status === 0;
/** Embedding Node takes longer, so it is done only if the tests do not run on the system's Node. */

describe.skipIf(!hasRpm)('the RPM package (needs rpm)', { timeout: 60_000 }, () => {
  let folder: string;
  let file: string;
  let messages: string;
  const output = (program: string, ...args: string[]): string =>
    execFileSync(program, args, { cwd: folder, encoding: 'utf8' });
  const query = (option: string): string[] => output('rpm', '--dbpath', folder, '-qp', option, file).split('\n');

  beforeAll(() => {
    folder = createTempDirectory('rpm');
    const args = ['dist/packaging/run.js', 'rpm', '--compression', 'none', '--out', folder];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
    expect(status, stderr).toBe(0);
    [file, messages] = [stdout.trim(), stderr];
    output('sh', '-c', 'rpm2archive - < "$0" | tar -xz', file);
  }, 600_000);
  afterAll(() => removeDirectory(folder));

  test('its raw-socket module is hardened', () => {
    expectHardened(output('find', folder, '-name', 'raw.node').trim());
  });

  test("it has Red Hat's paths and dependencies", () => {
    const { Linux, nftables, systemd, glibc } = MINIMUM_VERSIONS;
    expect(query('--list')).toEqual(
      expect.arrayContaining([
        '/usr/libexec/baton/unpacked/build/Release/baton-keeper',
        '/usr/lib/systemd/system/batond.service',
        '/usr/share/zsh/site-functions/_baton',
        '/usr/share/licenses/baton/LICENSE',
      ]),
    );
    expect(query('--list').filter((path) => !/^(?:\/usr\/|$)/.test(path))).toEqual([]);
    expect(query('--requires')).toEqual(
      expect.arrayContaining([`glibc >= ${glibc}`, 'iproute', 'iputils', `nftables >= 1:${nftables}`, 'psmisc']),
    );
    expect(query('--conflicts')).toContain(`systemd < ${systemd}`);
    expect(query('--scripts').join('\n')).toContain(`needs Linux ${Linux} or later`);
  });

  test('it records the version of Node, and the build warns if that is past its end of life', () => {
    const version = output(join(folder, 'usr/libexec/baton/unpacked/bin/node'), '-p', 'process.versions.node').trim();
    expect(query('--provides')).toContain(`bundled(nodejs) = ${version}`);
    expect(messages.includes('end of life')).toBe(describeNodeEndOfLife(version, new Date()) !== null);
  });

  test('it requires exactly those libraries of Node that it does not contain', () => {
    const files = output(
      'find',
      join(folder, 'usr/libexec/baton/unpacked'),
      '-name',
      'node',
      '-o',
      '-name',
      'lib*.so*',
      '-type',
      'f',
    )
      .trim()
      .split('\n');
    const needed = new Set(
      output('readelf', '--dynamic', ...files.filter((path) => statSync(path).isFile())).match(
        /(?<=\(NEEDED\).*\[)[^\]]+/g,
      ),
    );
    expect(needed).toContain('libc.so.6');
    for (const library of needed) {
      const isRequired = query('--requires').some((it) => it.startsWith(`${library}(`));
      expect(isRequired, library).toBe(!files.some((path) => path.endsWith(`/${library}`)));
    }
  });

  test('the unpacked baton names the commit of the build', () => {
    const home = join(folder, 'usr/libexec/baton/unpacked');
    expect(output(join(home, 'bin/node'), join(home, 'bin/baton.js'), '--version')).toContain(
      ` commit-${buildCommit()}\n`,
    );
  });

  test('the unpacked baton runs a scenario, and its installation script writes a missing code cache', () => {
    const home = join(folder, 'usr/libexec/baton/unpacked');
    const script = `. ${process.cwd()}/packaging/scripts/copies.sh; write_code_cache ${home}`;
    for (const name of readdirSync(join(home, 'dist/bundles'))) {
      if (name.endsWith('.v8')) rmSync(join(home, 'dist/bundles', name));
    }
    output('sh', '-ec', script);
    expect(readdirSync(join(home, 'dist/bundles'))).toContain(`engine.${process.arch}.v8`);
    const scenario = output(join(home, 'bin/node'), join(home, 'bin/baton.js'), 'scenario', 'run', 'cable-pulled');
    expect(scenario).toContain('cable-pulled');
  });
});
