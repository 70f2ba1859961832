/** Builds the sample image and runs the sample Compose file with Podman as the engine, with storage in a folder of its own. */

import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { toolOutput } from '../../drivers/host-tool.js';
import type { CommandResult } from '../../drivers/lab.js';
import { BackgroundProcess, runUnchecked } from '../../drivers/namespaces/shell.js';
import { buildDeb, minimalDebianRoot } from '../deb/root.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { waitUntil } from '../kit/wait.js';
import { fetchDebianPackages } from '../vm/kernel.js';
import { clusterFile, type Platform } from './failovers.js';

const SAMPLE = 'docs/samples/container';
/** Podman's default limits are higher than some test machines may grant. */
const LIMITS = ['--ulimit=nofile=1024:4096', '--ulimit=nproc=4096:4096'];

const runOrThrow = (program: string, args: string[]): Promise<string> =>
  toolOutput(program, args, { timeoutMs: 900_000 });

export class PodmanPlatform implements Platform {
  /** Podman refuses a long path for its run directory, so TMPDIR is not used. */
  readonly #folder = createTempDirectory('image', '/var/tmp');
  readonly #group = `baton-image-${process.pid}`;
  readonly #started = new Set<string>();
  /** runc also supports a host that has both versions of control groups. */
  readonly #options = [
    ...['root', 'runroot', 'tmpdir', 'network-config-dir'].map((name) => `--${name}=${join(this.#folder, name)}`),
    '--storage-driver=overlay',
    '--storage-opt=overlay.skip_mount_home=true',
    '--runtime=runc',
    '--cgroup-manager=cgroupfs',
    '--events-backend=none',
  ];

  /** No registry is needed, because the base image is made of Debian's packages. */
  async buildImage(): Promise<void> {
    const context = join(this.#folder, 'context');
    cpSync(SAMPLE, context, { recursive: true });
    buildDeb('1.0-1', context);
    const base = /^FROM (\S+)$/m.exec(readFileSync(join(context, 'Containerfile'), 'utf8'))![1]!;
    const archive = join(this.#folder, 'base.tar');
    await runOrThrow('tar', ['-cf', archive, '-C', minimalDebianRoot('trixie'), '.']);
    await this.#podman('import', '--change=ENV PATH=/usr/sbin:/usr/bin', archive, `localhost/${base}`);
    const options = ['--pull=never', '--network=host', `--cgroup-parent=/${this.#group}`, ...LIMITS];
    await this.#podman('build', ...options, '--tag=localhost/baton', context);
  }

  async start(node: string, namespace: string): Promise<void> {
    const home = join(this.#folder, node);
    if (this.#started.has(node)) return void (await runOrThrow(this.#podmanOf(node), ['start', containerOf(node)]));
    this.#started.add(node);
    mkdirSync(home, { recursive: true });
    this.writeClusterFile(node, clusterFile('/etc/baton/cluster.key'));
    writeFileSync(join(home, 'cluster.key'), `${'ba'.repeat(32)}\n`, { mode: 0o600 });
    cpSync(join(SAMPLE, 'compose.yml'), join(home, 'compose.yml'));
    const ulimits = { nofile: { soft: 1024, hard: 4096 }, nproc: 4096 };
    const ofHost = { ulimits, cgroup_parent: `/${this.#group}`, logging: { driver: 'k8s-file' }, pull_policy: 'never' };
    writeFileSync(join(home, 'compose.override.yml'), JSON.stringify({ services: { baton: ofHost } }));
    const asNode = `nsenter --net=/run/netns/${namespace} unshare --uts sh -c 'hostname ${node}; exec podman "$@"' -`;
    writeFileSync(this.#podmanOf(node), `#!/bin/sh\nexec ${asNode} ${this.#options.join(' ')} "$@"\n`, { mode: 0o755 });
    await this.compose(node, 'up', '-d');
  }

  /** Replaces the file with a new one, as configuration management does. */
  writeClusterFile(node: string, text: string): void {
    const path = join(this.#folder, node, 'cluster.yaml');
    rmSync(path, { force: true });
    writeFileSync(path, text, { mode: 0o644 });
  }

  async powerOff(node: string): Promise<void> {
    await this.#podman('stop', '--time=0', containerOf(node));
  }

  baton(node: string, ...args: string[]): Promise<CommandResult> {
    return this.exec(node, 'baton', ...args);
  }

  /** After an `exec` through Compose, Podman would clean up five minutes later, and create its storage folder again. */
  exec(node: string, ...command: string[]): Promise<CommandResult> {
    return runUnchecked(this.#podmanOf(node), ['exec', containerOf(node), ...command]);
  }

  /** Runs Debian 13's Docker Compose, against a Podman service that runs in the node's namespaces for this command. */
  async compose(node: string, ...args: string[]): Promise<string> {
    const program = join(
      fetchDebianPackages(['docker-compose'], 'trixie'),
      'usr/libexec/docker/cli-plugins/docker-compose',
    );
    const [home, socket] = [join(this.#folder, node), join(this.#folder, node, 'socket')];
    rmSync(socket, { force: true });
    const service = new BackgroundProcess(this.#podmanOf(node), ['system', 'service', '--time=0', `unix://${socket}`]);
    try {
      await waitUntil("Podman's service listens", () => existsSync(socket));
      return await runOrThrow('env', [`DOCKER_HOST=unix://${socket}`, program, `--project-directory=${home}`, ...args]);
    } finally {
      process.kill(service.pid!, 'SIGKILL');
    }
  }

  async logs(): Promise<string> {
    const logOf = async (node: string): Promise<string> => {
      const { stdout, stderr } = await runUnchecked('podman', [
        ...this.#options,
        'logs',
        '--tail=120',
        containerOf(node),
      ]);
      return `${node}:\n${stdout}${stderr}`;
    };
    return (await Promise.all([...this.#started].map(logOf))).join('\n');
  }

  remove(): void {
    spawnSync('podman', [...this.#options, 'rm', '--all', '--force', '--time=0']);
    const groups = `/sys/fs/cgroup/${this.#group} /sys/fs/cgroup/*/${this.#group}`;
    spawnSync('sh', ['-c', `find ${groups} -depth -type d -exec rmdir {} +`]);
    removeDirectory(this.#folder);
  }

  /** Returns the path of a script that runs Podman with the node's network and host name. */
  #podmanOf(node: string): string {
    return join(this.#folder, node, 'podman');
  }

  #podman(...args: string[]): Promise<string> {
    return runOrThrow('podman', [...this.#options, ...args]);
  }
}

/** Compose names a container after the folder of its file. */
const containerOf = (node: string): string => `${node}-baton-1`;
