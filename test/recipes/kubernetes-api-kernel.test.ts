/**
 * Follows the Kubernetes recipe with real API servers. Each test continues from the last.
 *
 * Proves: docs/recipes/kubernetes.md
 *
 * In CI, test/recipes/kubernetes-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { API_ADDRESS, KubernetesSite } from './kubernetes-site.js';
import { PATIENCE, reasonToSkip } from './sample-lab.js';

const reason = reasonToSkip('micromamba', 'etcd', 'curl');

describe.skipIf(reason !== null)(
  `the Kubernetes recipe with real API servers ${reason ?? ''}`,
  { timeout: 900_000 },
  () => {
    let site: KubernetesSite;
    const holders = (): string[] => site.servers.holders(API_ADDRESS);
    const failingNodes = async (): Promise<string[]> =>
      (await site.servers.on('alpha', 'baton status')).text.match(/(?<=readyz\) is failing on )\w+/g) ?? [];

    beforeAll(() => void (site = new KubernetesSite()), 600_000);
    afterAll(() => site.destroy());

    it('the address is on alpha before any API server exists, and the last join names the price of a third node', async () => {
      const outputs = await site.followRecipe();
      expect(outputs.map((text) => text.includes('no longer serves alone'))).toEqual([false, false, true]);
      expect(holders()).toEqual(['alpha']);
    });

    it('kubectl reaches the API, and the status names the node without an API server', async () => {
      await site.startKubernetes();
      await vi.waitFor(async () => expect(await failingNodes()).toEqual(['gamma']), PATIENCE);
      await site.servers.succeed('alpha', 'baton status --check');
    });

    it('a watch continues after the active API server is killed', async () => {
      await site.blindMsDuring(() => site.killApiServer('alpha'), 1000);
      expect(holders()).toEqual(['beta']);
      await site.startApiServer('alpha');
      await vi.waitFor(async () => expect(await failingNodes()).toEqual(['gamma']), PATIENCE);
    });

    it('a watch continues after the active node loses power', async () => {
      await site.blindMsDuring(() => site.powerOff('beta'), 1000);
      expect(holders()).toEqual(['alpha']);
    });
  },
);
