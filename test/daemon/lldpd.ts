/** Runs Debian's lldpd in a namespace of the lab, until the end of the test. */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { removeDirectory } from '../kit/directory.js';

export const LLDPD = '/usr/sbin/lldpd';

interface Lldpd {
  neighbors: () => string;
  stop: () => Promise<unknown>;
}

/** Starts an lldpd that claims to be a bridge. Its time to live is a minute, so only a shutdown frame ends it in time. */
export function startLldpd(namespace: string, hostname: string, more: readonly string[] = []): Lldpd {
  // Vitest skips its teardown hooks when it is interrupted. The next lab then removes a folder that has a lab's name.
  const folder = join(tmpdir(), `${namespace}-lldpd`);
  mkdirSync(folder);
  chmodSync(folder, 0o755);
  const [socket, config] = [join(folder, 'socket'), join(folder, 'lldpd.conf')];
  const settings = [
    `system hostname ${hostname}`,
    'system capabilities enabled bridge',
    // The lab delays frames through tap devices. An announcement on one would reach a host as a second switch port.
    'system interface pattern *,!late*',
    'lldp tx-interval 1',
    'lldp tx-hold 60',
    ...more,
  ];
  writeFileSync(config, settings.map((line) => `configure ${line}\n`).join(''));
  const child = spawn('ip', ['netns', 'exec', namespace, LLDPD, '-d', '-u', socket, '-O', config], { stdio: 'ignore' });
  const exited = once(child, 'exit');
  const stop = (): Promise<unknown> => {
    child.kill();
    return exited;
  };
  onTestFinished(async () => {
    await stop();
    removeDirectory(folder);
  });
  return { stop, neighbors: () => execFileSync('lldpcli', ['-u', socket, 'show', 'neighbors'], { encoding: 'utf8' }) };
}
