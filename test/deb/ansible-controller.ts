/** An Ansible controller on the test site's LAN. It runs a copy of the sample playbook over SSH, as a user with sudo. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { appendFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runTool } from '../../packaging/tools.js';
import { packageRoot } from '../../src/config/version.js';
import type { DebianMachine } from './machine.js';
import type { DebianTestSite } from './site.js';

export interface PlayOutcome {
  ok: boolean;
  text: string;
  /** The number of changed tasks on all hosts together. */
  changed: number;
}

export class AnsibleController {
  /** The variables that every run gets. */
  readonly variables: Record<string, unknown> = {};
  readonly #site: DebianTestSite;
  readonly #folder: string;

  constructor(site: DebianTestSite) {
    this.#site = site;
    this.#folder = join(site.folder, 'controller');
    cpSync(new URL('packaging/ansible', packageRoot()), this.#folder, { recursive: true });
    runTool('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(this.#folder, 'id')]);
  }

  /** Creates the controller's account on a server. The server cannot reach the mirror in its apt sources. */
  admit(server: DebianMachine, address: string): void {
    const key = readFileSync(join(this.#folder, 'id.pub'), 'utf8');
    server.run(`useradd -m deploy; mkdir ~deploy/.ssh; echo '${key}' > ~deploy/.ssh/authorized_keys`);
    server.run(`echo 'deploy ALL=NOPASSWD: ALL' > /etc/sudoers.d/deploy; echo ${address} ${server.name} >> /etc/hosts`);
    const hostKey = server.run('cat /etc/ssh/ssh_host_ed25519_key.pub');
    appendFileSync(join(this.#folder, 'known_hosts'), `${address} ${hostKey}\n`);
  }

  /** Replaces text in a file of the sample, and returns a function that undoes the change. */
  edit(file: string, from: string, to: string): () => void {
    const path = join(this.#folder, file);
    const before = readFileSync(path, 'utf8');
    assert(before.includes(from), `${file} does not contain ${from}`);
    writeFileSync(path, before.replace(from, to));
    return () => writeFileSync(path, before);
  }

  async tryPlay(flags: string[] = [], variables: Record<string, unknown> = {}): Promise<PlayOutcome> {
    const env = {
      PATH: process.env['PATH'],
      HOME: this.#folder,
      LANG: 'C.UTF-8',
      ANSIBLE_PIPELINING: '1',
      ANSIBLE_SSH_ARGS: '-F none -o ControlMaster=auto -o ControlPersist=10s -o UserKnownHostsFile=known_hosts',
    };
    const playbook = ['ansible-playbook', '-i', 'inventory.yml', '-u', 'deploy', '--private-key', 'id', 'site.yml'];
    const extra = ['-e', JSON.stringify({ ...this.variables, ...variables })];
    // A real controller does not compete with the servers for their processors.
    const words = ['netns', 'exec', this.#site.lan.name, 'nice', ...playbook, ...extra, ...flags];
    const options = { cwd: this.#folder, env, timeout: 600_000, maxBuffer: 1 << 26 };
    return new Promise((resolve) => {
      execFile('ip', words, options, (error, stdout, stderr) => {
        const text = stdout + stderr;
        if (process.env['BATON_DEB_VERBOSE'] === '1') console.log(text);
        const changed = [...text.matchAll(/ changed=(\d+) /g)].reduce((sum, [, count]) => sum + Number(count), 0);
        resolve({ ok: error === null, text, changed });
      }).stdin?.end();
    });
  }

  /** Runs the playbook, and throws if it fails. */
  async play(flags: string[] = [], variables: Record<string, unknown> = {}): Promise<PlayOutcome> {
    const outcome = await this.tryPlay(flags, variables);
    assert(outcome.ok, outcome.text);
    return outcome;
  }

  /** Runs the playbook, and throws unless it fails for the given reason. */
  async playFails(reason: RegExp, flags: string[] = [], variables: Record<string, unknown> = {}): Promise<void> {
    const { ok, text } = await this.tryPlay(flags, variables);
    assert(!ok && reason.test(text.slice(text.indexOf('fatal:'))), `expected a failure with ${reason}:\n${text}`);
  }
}
