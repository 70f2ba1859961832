/** Runs a shipped sample configuration on real daemons, in network namespaces. */

import { readFileSync, writeFileSync } from 'node:fs';
import { expect, vi } from 'vitest';
import { parse } from 'yaml';
import { kernelLabUnavailableReason, NamespacesLab } from '../../drivers/namespaces/lab.js';
import { BackgroundProcess, runOrThrow } from '../../drivers/namespaces/shell.js';
import { isProgramInPath } from '../../drivers/program.js';
import { scenarioSchema } from '../../drivers/scenario/scenario.js';

export const PATIENCE = { timeout: 60_000, interval: 50 };
/** The clients of the network 10.77.0.0/24, which all samples use. */
export const CLIENT = { switch: 'lan', addresses: ['10.77.0.254/24'] };
export const ETCD = { switch: 'lan', addresses: ['10.77.0.9/24'] };

export function readSample(name: string): string {
  return readFileSync(new URL(`../../docs/samples/${name}`, import.meta.url), 'utf8');
}

/** Replaces a text that must occur in a sample, so that a test cannot silently run something else. */
export function replaced(text: string, from: string, to: string): string {
  expect(text).toContain(from);
  return text.replaceAll(from, to);
}

export function reasonToSkip(...programs: string[]): string | null {
  const missing = programs.filter((program) => !isProgramInPath(program));
  return kernelLabUnavailableReason() ?? (missing.length > 0 ? `needs ${missing.join(', ')}` : null);
}

export class SampleLab extends NamespacesLab {
  /** Builds the topology for the text of a configuration file, of which only the path of the key is replaced. */
  async buildFor(configText: string, topology: object): Promise<void> {
    const cluster = parse(configText) as { key?: string; packages: Record<string, { checks?: unknown }> };
    delete cluster.key;
    // The lab would start its own servers on the ports of the health checks.
    for (const one of Object.values(cluster.packages)) delete one.checks;
    const scenario = scenarioSchema.parse({ title: 'sample', topology, cluster, steps: [], until: '1s' });
    await this.build({ ...scenario, name: 'sample' });
    for (const node of Object.keys(scenario.topology.nodes)) {
      const path = this.pathOf(node, 'cluster.yaml');
      const { key } = parse(readFileSync(path, 'utf8')) as { key: string };
      writeFileSync(path, replaced(configText, '/etc/baton/cluster.key', key));
    }
    this.begin();
  }

  run(host: string, ...command: string[]): Promise<string> {
    return runOrThrow('ip', ['netns', 'exec', this.namespaceOf(host), ...command]);
  }

  /** Starts a program on a host. It ends with the lab, or when the host loses power. */
  spawn(host: string, ...command: string[]): BackgroundProcess {
    return new BackgroundProcess('ip', ['netns', 'exec', this.namespaceOf(host), ...command]);
  }

  async waitForOwner(address: string, node: string): Promise<void> {
    await vi.waitFor(() => expect(this.currentOwner(address)).toBe(node), PATIENCE);
  }

  /** Waits until `baton status --check` finds no problem on any of these nodes. */
  async waitUntilHealthy(nodes: readonly string[]): Promise<void> {
    for (const node of nodes) {
      await vi.waitFor(async () => {
        const { code, stderr } = await this.runCommand(node, ['status', '--check']);
        expect(code, stderr).toBe(0);
      }, PATIENCE);
    }
  }
}
