/**
 * Runs the small samples that the package installs, on three servers with Debian's HAProxy and a client that checks which
 * server answers.
 *
 * Proves: docs/samples/checks.yaml, docs/samples/keepalived.yaml, docs/samples/agent
 */

import assert from 'node:assert/strict';
import { waitUntil } from '../kit/wait.js';
import { debPathPattern, DEB_VERSIONS, type DebTestStep } from './life-cycle.js';
import type { DebianMachine } from './machine.js';
import { follow } from './quick-start.js';
import type { DebianTestSite } from './site.js';

const EXAMPLES = '/usr/share/doc/baton/examples';
const INSTALL_HAPROXY = `apt-get install -y haproxy
cat >> /etc/haproxy/haproxy.cfg <<'END'
frontend web
  bind :80
  bind 127.0.0.1:8404
  monitor-uri /health
  http-request return status 200 content-type text/plain lf-string "%[hostname]"
END
systemctl restart haproxy`;
/** These stand for the scripts of the reader's keepalived setup. */
const INSTALL_SCRIPTS = `mkdir -p /etc/keepalived; cd /etc/keepalived
printf '#!/bin/sh\\ntest ! -e /run/unwell\\n' > check-web.sh
printf '#!/bin/sh\\necho $3 >> /run/notified\\n' > notify.sh
chmod 755 check-web.sh notify.sh`;
/** The install command is from the agent's own comment. */
const INSTALL_AGENT = `cd ${EXAMPLES}; install -D -m 755 agent /usr/lib/ocf/resource.d/local/mine
printf '#!/bin/sh\\nexec /usr/sbin/haproxy -db -f /etc/haproxy/haproxy.cfg\\n' > /usr/local/sbin/mine
chmod 755 /usr/local/sbin/mine; systemctl stop haproxy; mkdir -p /run/haproxy`;
/** Prints checks.yaml with the resource from the agent's comment instead of the checks. */
const AGENT_CLUSTER = `sed '/^    checks:/,/noFile/d' ${EXAMPLES}/checks.yaml
sed -n 's/^#   - ocf/      - ocf/p' ${EXAMPLES}/agent
echo '    exclusive: false'`;

let servers: DebianMachine[];

function waitUntilHealthy(server: DebianMachine): Promise<void> {
  return waitUntil('the cluster is healthy', async () => (await server.tryAsync('baton status --check')).ok);
}

/** Starts a new cluster with the file that `command` prints, and brings the package to alpha. */
async function startCluster({ alpha }: DebianTestSite, command: string): Promise<void> {
  const onAll = (line: string) => Promise.all(servers.map((server) => server.runAsync(line)));
  await onAll(`systemctl stop batond; rm -rf /var/lib/baton/*; (${command}) > /etc/baton/cluster.yaml`);
  await onAll('baton check --host; systemctl start batond');
  await waitUntilHealthy(alpha);
  await alpha.runAsync('baton package move web --to alpha');
}

async function expectAnswer(site: DebianTestSite, expected: string, address = '10.77.0.100'): Promise<void> {
  await follow(site, { kind: 'request', line: `curl http://${address}/`, expected });
}

export const SAMPLE_STEPS: Record<string, DebTestStep> = {
  async 'three servers install baton, and two install HAProxy'(site) {
    const gamma = site.addServer('gamma', 3);
    await gamma.boot();
    servers = [site.alpha, site.beta, gamma];
    for (const server of servers) await server.runAsync(`dpkg -i ${debPathPattern(DEB_VERSIONS.first)}`);
    const key = site.alpha.run('mkdir -p /etc/baton; baton keygen > /dev/null 2>&1; cat /etc/baton/cluster.key');
    for (const server of servers) server.run(`mkdir -p /etc/baton; umask 77; echo '${key}' > /etc/baton/cluster.key`);
    for (const server of [site.alpha, site.beta]) await server.runAsync(`${INSTALL_HAPROXY}\n${INSTALL_SCRIPTS}`);
  },

  async 'checks.yaml fails over for the maintenance file and for a hung HAProxy'(site) {
    const { alpha, beta } = site;
    await startCluster(site, `cat ${EXAMPLES}/checks.yaml`);
    await expectAnswer(site, 'alpha');
    alpha.run('touch /etc/baton/maintenance');
    await expectAnswer(site, 'beta');
    alpha.run('rm /etc/baton/maintenance; baton package reset-failed web');
    await waitUntilHealthy(alpha);
    beta.run('systemctl kill --signal=STOP haproxy');
    await expectAnswer(site, 'alpha');
    beta.run('systemctl kill --signal=CONT haproxy');
  },

  async 'keepalived.yaml moves both addresses there and back, and calls the notify script'(site) {
    const { alpha, beta } = site;
    const lastState = (server: DebianMachine): string => server.try('tail -n 1 /run/notified').text;
    const expectActive = async (active: DebianMachine, standby: DebianMachine): Promise<void> => {
      for (const address of ['10.77.0.100', '10.77.0.101']) await expectAnswer(site, active.name, address);
      await waitUntil('the script runs', () => lastState(active) === 'MASTER' && lastState(standby) === 'BACKUP');
    };
    await startCluster(site, `cat ${EXAMPLES}/keepalived.yaml`);
    await expectAnswer(site, 'alpha');
    alpha.run('touch /run/unwell');
    await expectActive(beta, alpha);
    alpha.run('rm /run/unwell');
    await expectActive(alpha, beta);
  },

  async 'the sample agent starts its program on one node, and stops it on the other'(site) {
    const { alpha, beta } = site;
    for (const server of [alpha, beta]) await server.runAsync(`systemctl stop batond; ${INSTALL_AGENT}`);
    await startCluster(site, AGENT_CLUSTER);
    await expectAnswer(site, 'alpha');
    await alpha.runAsync('baton package move web --to beta');
    await expectAnswer(site, 'beta');
    assert.equal(alpha.run('ss -Hltn sport 80'), '', 'the agent has left its program running on alpha');
  },
};
