/**
 * The three Debian servers of the database recipes, with the shipped units and this checkout as their baton. Debian's
 * database packages are already installed, because the servers cannot reach a mirror.
 */

import { copyFileSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runUnchecked } from '../../drivers/namespaces/shell.js';
import { isProgramInPath } from '../../drivers/program.js';
import { packageRoot } from '../../src/config/version.js';
import { hasSystemd } from '../daemon/systemd.js';
import type { CommandOutcome, DebianMachine } from '../deb/machine.js';
import { debianRoot } from '../deb/root.js';
import { DebianTestSite } from '../deb/site.js';
import { TutorialReader } from '../docs/tutorial-reader.js';
import { parseTutorial, type TutorialStep } from '../docs/tutorial-steps.js';
import { asRoot } from '../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { poll, waitUntil } from '../kit/wait.js';

const PACKAGES = ['mariadb-server', 'jq', 'redis-server', 'redis-sentinel', 'python3-pymysql'];

/** Does what baton's package would, and lets root log in to every other server. */
const INSTALL = `printf '#!/bin/sh\\nexec /usr/local/bin/node /srv/shared/bin/baton.js "$@"\\n' > /usr/bin/baton
chmod 755 /usr/bin/baton
cp /srv/shared/docs/*.service /lib/systemd/system/
mkdir -p /usr/share/doc/baton; ln -s /srv/shared/docs/samples /usr/share/doc/baton/examples
systemctl daemon-reload
printf '10.77.0.1 alpha\\n10.77.0.2 beta\\n' >> /etc/hosts; : > /etc/resolv.conf
mkdir -p .ssh; cp /etc/ssh/ssh_host_ed25519_key .ssh/id_ed25519; cp /etc/ssh/ssh_host_ed25519_key.pub .ssh/authorized_keys
echo "* $(cat .ssh/authorized_keys)" > .ssh/known_hosts`;

export function whyDatabaseSiteUnavailable(): string | null {
  if (!asRoot || !hasSystemd) return 'needs root, systemd and cgroup2';
  return isProgramInPath('mmdebstrap') ? null : 'needs the package mmdebstrap';
}

/** Returns the steps below a heading of a page. */
export function stepsOfSection(path: string, heading: string): TutorialStep[] {
  const sections = readFileSync(new URL(path, packageRoot()), 'utf8').split(/^## /m);
  const section = sections.find((text) => text.startsWith(`${heading}\n`));
  if (section === undefined) throw new Error(`${path} has no section "${heading}".`);
  return parseTutorial(section);
}

export class DatabaseSite extends TutorialReader {
  readonly site: DebianTestSite;
  readonly servers: readonly DebianMachine[];
  /** The words that run a program of the servers' Debian on the client, which is also the switch. */
  readonly onClient: readonly string[];

  /** `unusedUnits` maps each server to the units of the packages that the recipe does not install there. */
  constructor(unusedUnits: Record<'alpha' | 'beta' | 'gamma', string[]>) {
    const base = debianRoot('bookworm', PACKAGES);
    const site = new DebianTestSite(base, createTempDirectory('database'), fileURLToPath(packageRoot()), ['eth0']);
    const servers = [site.alpha, site.beta, site.addServer('gamma', 3)];
    super(site.lan, servers);
    this.site = site;
    this.servers = servers;
    this.onClient = ['netns', 'exec', site.lan.name, 'chroot', base];
    for (const [name, units] of Object.entries(unusedUnits)) {
      const upper = join(site.folder, name, 'upper');
      for (const folder of ['usr/local/bin', 'etc/systemd/system']) mkdirSync(join(upper, folder), { recursive: true });
      copyFileSync(process.execPath, join(upper, 'usr/local/bin/node'));
      // systemd treats an empty unit file as masked.
      for (const unit of units) copyFileSync('/dev/null', join(upper, 'etc/systemd/system', `${unit}.service`));
    }
  }

  async boot(): Promise<void> {
    await Promise.all(
      this.servers.map(async (server) => {
        await server.boot();
        await server.runAsync(INSTALL);
      }),
    );
  }

  /** A reader repeats a client's command until it succeeds. */
  override async run(host: string, line: string): Promise<CommandOutcome> {
    if (host !== 'client') return super.run(host, line);
    let text = '';
    const ok = await poll(
      async () => {
        const { code, stdout, stderr } = await runUnchecked('ip', [...this.onClient, 'timeout', '2', 'sh', '-c', line]);
        text = stdout + stderr;
        return code === 0;
      },
      { everyMs: 250 },
    );
    return { ok, text };
  }

  async follow(steps: readonly TutorialStep[]): Promise<void> {
    for (const step of steps) {
      if (step.kind !== 'manual') await this.type(step);
      else if (step.action === 'power-off') await this.site.cutPower(this.server(step.host));
      else throw new Error(`The database recipes have no action ${step.action}.`);
    }
  }

  async waitUntilHealthy(): Promise<void> {
    for (const node of [this.site.alpha, this.site.beta]) {
      const isHealthy = async (): Promise<boolean> => (await node.tryAsync('baton status')).text.startsWith('HEALTHY');
      await waitUntil(`the status of ${node.name} is HEALTHY`, isHealthy, { everyMs: 1000 });
    }
  }

  /** Returns the status of both nodes, and the end of the logs of these units. */
  logs(...units: string[]): string {
    const journals = units.map((unit) => `journalctl --merge --output short-precise --lines 70 --unit ${unit}`);
    const command = ['baton status || true', 'baton events | tail -n 70', ...journals].join('; ');
    return [this.site.alpha, this.site.beta].map((node) => `── ${node.name}\n${node.try(command).text}`).join('\n');
  }

  async remove(): Promise<void> {
    await this.site.remove();
    removeDirectory(this.site.folder);
  }
}
