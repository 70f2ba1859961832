/** Runs `baton join --sudo` against a real sshd and sudo, whose users exist only in a private copy of /etc. */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { asRoot } from '../../drivers/linux/inside.js';
import { Servers, VIP } from './servers.js';

const hasTools = ['/usr/sbin/sshd', '/usr/bin/sudo'].every((path) => existsSync(path));

const START_SSHD = `set -e; cd $OWN/..
mount -t tmpfs -o mode=755 none /run; mkdir /run/sshd /run/upper /run/work
mount -t overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work overlay /etc
echo 127.0.1.1 alpha >> /etc/hosts
env | grep ^BATON_ > /etc/environment
for user in asked trusted; do useradd -l -d / -p "$(openssl passwd -6 -in password)" $user; done
printf '%s\\n' "Defaults secure_path=\\"$PATH\\"" 'Defaults env_keep += "BATON_RUN_DIR BATON_STATE_DIR"' 'asked ALL=(ALL) ALL' 'trusted ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers
ssh-keygen -q -t ed25519 -N '' -f key; cp key.pub /run/key.pub
/usr/sbin/sshd -f /dev/null -h $PWD/key -E $PWD/sshd.log -o UsePAM=yes -o AuthorizedKeysFile=/run/key.pub -o StrictModes=no`;

describe.skipIf(!asRoot || !hasTools)('baton join --sudo (needs root, sshd and sudo)', { timeout: 100_000 }, () => {
  let servers: Servers;
  const at = (name: string): string => join(servers.folder, name);
  const logins = (): number => readFileSync(at('sshd.log'), 'utf8').split('Accepted').length - 1;
  const joinAs = (user: string): string =>
    `baton join ${user}@10.77.0.1 --sudo --ssh "/usr/bin/ssh -F none -i ${at('key')} -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null"`;
  const onTerminal = (line: string): string => `script -eqc '${line}' /dev/null`;

  beforeAll(async () => {
    servers = new Servers('sudo', '10.77.0.254');
    writeFileSync(at('password'), "it's a $ecret\\n\n");
    await servers.succeed('alpha', START_SSHD);
    await servers.succeed('alpha', `baton init ${VIP}`);
  }, 100_000);
  afterAll(() => servers.remove());

  test('a missing or wrong password changes nothing', async () => {
    await servers.fail('beta', joinAs('asked'), /run this command in a terminal[^]*Defaults:asked !requiretty/);
    await servers.fail('beta', `echo wrong | ${onTerminal(joinAs('asked'))}`, /asked@10.77.0.1: [^]*sudo/);
    expect(servers.tracesOn('beta')).toEqual([]);
  });

  test('a node joins with one login and one password', async () => {
    const before = logins();
    const text = await servers.succeed('beta', `${onTerminal(joinAs('asked'))} < ${at('password')}`);
    expect(text).toContain('A failed server');
    expect([logins() - before, text.match(/password for/g)?.length]).toEqual([1, 1]);
    expect(servers.textOf('beta')).toBe(servers.textOf('alpha'));
  });

  test('a tie-breaker learns its address from its one login, without a password if sudo needs none', async () => {
    const before = logins();
    await servers.succeed('gamma', `${joinAs('trusted')} --tie-breaker --credentials $OWN/credentials`);
    expect([logins() - before, servers.textOf('alpha')]).toEqual([1, expect.stringContaining('10.77.0.3')]);
  });
});
