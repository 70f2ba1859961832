/**
 * The cluster files that earlier releases shipped must still load, and must keep their digest: nodes with different digests do not
 * form a cluster. test/daemon/upgrade-kernel.test.ts verifies the last release's part of `released-digests.json` against its program.
 */

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parseCluster } from '../../src/config/parse.js';
import { whyReleasesUnavailable, RELEASES, shippedClusterFiles } from '../release.js';

const fixture = readFileSync(new URL('released-digests.json', import.meta.url), 'utf8');
/** The expected digests. A null value marks a file that the release itself refused to run. */
const expected = JSON.parse(fixture) as Record<string, Record<string, string | null>>;
const reason = whyReleasesUnavailable();

test.skipIf(reason).each(RELEASES)(
  `the configuration files of release %s load with the same digests ${reason ?? ''}`,
  (release) => {
    const files = shippedClusterFiles(release);
    expect(Object.keys(files)).toEqual(Object.keys(expected[release]!));
    for (const [name, digest] of Object.entries(expected[release]!)) {
      if (digest !== null) expect(parseCluster(files[name]!, name).digest, name).toBe(digest);
    }
  },
);
