import { expect, test } from 'vitest';
import { CHECK_KEYS, type CheckKey } from '../../../src/base/configured/check-kinds.js';
import { parseCheckFlag } from '../../../src/cli/setup/check-flag.js';
import { parseCluster } from '../../../src/config/parse.js';
import { newPrivilegedSettings } from '../../../src/config/privileged-settings.js';
import { twoNodeConfigWith } from '../../config/two-nodes.js';

/** Each value checks something on the node itself. */
const SAMPLES: Record<CheckKey, { value: string; isPrivileged: boolean; detectsCrash: boolean }> = {
  tcp: { value: '80', isPrivileged: false, detectsCrash: true },
  http: { value: 'http://127.0.0.1/', isPrivileged: true, detectsCrash: true },
  command: { value: '/bin/true', isPrivileged: true, detectsCrash: false },
  process: { value: 'nginx', isPrivileged: false, detectsCrash: true },
  file: { value: '/run/ready', isPrivileged: true, detectsCrash: false },
  noFile: { value: '/run/maintenance', isPrivileged: true, detectsCrash: false },
  interface: { value: 'eth9', isPrivileged: false, detectsCrash: false },
  dns: { value: 'example.lan', isPrivileged: false, detectsCrash: true },
};

test.each(CHECK_KEYS)('a %s check from --check has the expected privilege and crash detection', (key) => {
  const { value, ...expected } = SAMPLES[key];
  const written = JSON.stringify(parseCheckFlag(`${key}:${value}`));
  const cluster = parseCluster(twoNodeConfigWith([['web: { ', `web: { checks: [${written}], `]]));
  expect({
    isPrivileged: newPrivilegedSettings(cluster, [parseCluster(twoNodeConfigWith([]))], 'alpha').length > 0,
    detectsCrash: cluster.packages[0]!.checks![0]!.detectsCrash === true,
  }).toEqual(expected);
});
