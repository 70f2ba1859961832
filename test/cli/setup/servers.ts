/** Three servers without systemd on one LAN, each with its own host name and files. The LAN's namespace is the client. */

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'vitest';
import { Namespace } from '../../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';

export const VIP = '10.77.0.100';
export const HOSTS = ['alpha', 'beta', 'gamma'] as const;
export type Host = (typeof HOSTS)[number];

export class Servers {
  readonly folder = createTempDirectory('servers');
  readonly lan: Namespace;
  readonly spaces = {} as Record<Host, Namespace>;

  constructor(label: string, router?: string) {
    const { folder } = this;
    for (const name of [...HOSTS, 'own', 'bin']) mkdirSync(join(folder, name));
    const lan = (this.lan = new Namespace(label, 'lan'));
    lan.ip('link add name lan address 02:00:00:00:00:50 up type bridge mcast_snooping 0');
    if (router) lan.ip(`address add ${router}/24 dev lan`);
    lan.ip('address add 10.77.0.50/24 dev lan');
    lan.ip('address add fd77::50/64 dev lan nodad');
    for (const [i, name] of HOSTS.entries()) {
      const host = (this.spaces[name] = new Namespace(label, name));
      host.ip(`link add eth0 up type veth peer name ${name} netns ${lan.name}`);
      lan.ip(`link set ${name} master lan up`);
      host.ip(`address add 10.77.0.${i + 1}/24 dev eth0`);
      host.ip(`address add fd77::${i + 1}/64 dev eth0 nodad`);
      if (router) host.ip(`route add default via ${router}`);
    }
    const ssh = `#!/bin/sh
export PATH=${folder}/bin:$PATH OWN=${folder}/own FORCE_COLOR=0
export BATON_CONFIG=$OWN/etc/cluster.yaml BATON_RUN_DIR=$OWN/run BATON_STATE_DIR=$OWN/state
exec ip netns exec ${lan.name.replace(/lan$/, '')}$1 unshare --uts sh -c 'hostname $0 && mount --bind ${folder}/$0 $OWN && exec sh -c "$1"' "$@"
`;
    writeFileSync(join(folder, 'bin/ssh'), ssh, { mode: 0o755 });
    const baton = `#!/bin/sh\nexec '${process.execPath}' '${resolve('bin/baton.js')}' "$@"\n`;
    writeFileSync(join(folder, 'bin/baton'), baton, { mode: 0o755 });
  }

  fileOf(host: Host, name = 'cluster.yaml'): string {
    return join(this.folder, host, 'etc', name);
  }

  textOf(host: Host, name?: string): string {
    return readFileSync(this.fileOf(host, name), 'utf8');
  }

  pidsOf(host: Host): string[] {
    return this.lan.run('ip', 'netns', 'pids', this.spaces[host].name).split('\n').filter(Boolean);
  }

  holders(address = VIP): Host[] {
    return HOSTS.filter((host) => this.spaces[host].ip('-o address').includes(` ${address}/`));
  }

  tracesOn(host: Host): string[] {
    const tables = this.spaces[host].run('nft', 'list', 'tables');
    return [readdirSync(join(this.folder, host)), this.pidsOf(host), tables || []].flat();
  }

  /** Runs a shell line on the host. The script `bin/ssh` does the same for `baton join`. */
  on(host: Host, line: string): Promise<{ code: unknown; text: string }> {
    return new Promise((done) => {
      execFile(join(this.folder, 'bin/ssh'), [host, `exec 2>&1; ${line}`], (error, text) => {
        if (process.env['BATON_TUTORIAL_VERBOSE'] === '1') console.log(`${host}# ${line}\n${text}`);
        done({ code: error?.code ?? 0, text });
      }).stdin?.end();
    });
  }

  async succeed(host: Host, line: string): Promise<string> {
    const { code, text } = await this.on(host, line);
    expect(code, text).toBe(0);
    return text;
  }

  async fail(host: Host, line: string, message: string | RegExp): Promise<void> {
    const { code, text } = await this.on(host, line);
    expect(text).toMatch(message);
    expect([1, 2]).toContain(code);
  }

  /** Returns the number of pings that are lost while `work` runs. */
  async lostPingsDuring(work: () => Promise<unknown>, address = VIP, intervalS = 0.05): Promise<number> {
    const ping = spawn('ip', ['netns', 'exec', this.lan.name, 'ping', '-n', `-i${intervalS}`, '-w', '190', address]);
    let output = '';
    ping.stdout.on('data', (chunk) => (output += String(chunk)));
    const closed = once(ping, 'close');
    await work().finally(() => ping.kill('SIGINT'));
    await closed;
    const answered = [...output.matchAll(/bytes from .* icmp_seq=(\d+)/g)].map(([, number]) => Number(number));
    const sent = Number(/(\d+) packets transmitted/.exec(output)![1]);
    expect(output.match(/^From .*|.*DUP!.*/gm), 'errors and duplicates').toBeNull();
    expect(output).not.toContain('errors');
    // The last ping may still be on its way.
    return sent - 1 - answered.filter((number) => number < sent).length;
  }

  killAll(host: Host): void {
    this.lan.run('sh', '-c', `kill -KILL ${this.pidsOf(host).join(' ')} 2>/dev/null || true`);
  }

  remove(): void {
    for (const host of HOSTS) this.killAll(host);
    for (const space of [this.lan, ...Object.values(this.spaces)]) space.remove();
    removeDirectory(this.folder);
  }
}
