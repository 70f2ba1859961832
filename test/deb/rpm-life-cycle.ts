/**
 * Tests the scriptlets of the RPM package on two Debian servers, with Debian's build of rpm. Dependencies are not
 * checked, because rpm does not know Debian's packages.
 */

import assert from 'node:assert/strict';
import { waitUntil } from '../kit/wait.js';
import { ADDRESS, DEB_VERSIONS, formCluster, homeOfDaemon, serves, show, waitUntilHealthy } from './life-cycle.js';
import type { DebTestStep } from './life-cycle.js';

const install = (version: string): string => `rpm --upgrade --nodeps /srv/shared/baton-${version}.*.rpm`;

export const RPM_STEPS: Record<string, DebTestStep> = {
  async 'the RPM installs, and starts no service'({ alpha, beta }) {
    for (const on of [alpha, beta]) {
      assert.match(on.run(install(DEB_VERSIONS.first)), /batond was not started/);
      assert.deepEqual([show(on, 'ActiveState'), show(on, 'UnitFileState')], ['inactive', 'disabled']);
    }
    alpha.run('rpm --verify --nodeps baton');
  },

  'the servers form a cluster that serves': formCluster,

  async 'an upgrade of the RPM restarts batond, and moves nothing'(site) {
    const { alpha, beta } = site;
    const [home, program] = [homeOfDaemon(alpha), alpha.run('pidof sleep')];
    const { sent, lost } = await site.pingDuring(ADDRESS, async () => {
      for (const on of [beta, alpha]) {
        await on.runAsync(install(DEB_VERSIONS.next));
        await waitUntilHealthy(on);
      }
    });
    assert.equal(homeOfDaemon(alpha), alpha.run('readlink -e /usr/libexec/baton/current'));
    assert(!alpha.try(`test -e ${home}`).ok, 'the former copy is still there');
    assert.equal(alpha.try('pidof sleep').text, program, `the package has moved; ${lost} of ${sent} pings were lost`);
    assert.equal(show(alpha, 'UnitFileState'), 'enabled');
    // The last ping may still be in flight when the client exits.
    assert(lost <= 1, `${lost} of ${sent} pings were lost`);
    return `${lost} of ${sent} pings lost; ${alpha.run('baton --version')}`;
  },

  async 'erasing the RPM moves the service to the other node, and keeps the configuration'({ alpha, beta }) {
    assert.match(alpha.run('rpm --erase baton'), /were kept/);
    assert.doesNotMatch(alpha.run('nft list tables'), /baton/);
    await waitUntil('beta serves', () => serves(beta));
    assert.equal(alpha.run('find /etc /usr -name "*baton*" -prune'), '/etc/baton');
  },
};
