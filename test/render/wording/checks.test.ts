import { expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { describeCheck } from '../../../src/render/wording/checks.js';
import { twoNodeConfigWith } from '../../config/two-nodes.js';

function namesOf(...checks: object[]): string[] {
  const [pkg] = parseCluster(twoNodeConfigWith([['web: { ', `web: { checks: ${JSON.stringify(checks)}, `]])).packages;
  return pkg!.checks!.map(({ target }) => describeCheck(target, pkg));
}

const shell = (code: string): object => ({ command: ['/bin/sh', '-c', code] });

test.each([
  ['redis-cli -a swordfish role | grep -qx master', "command /bin/sh -c 'redis-cli ...'"],
  ['pg_isready', "command /bin/sh -c 'pg_isready'"],
  ['! /usr/bin/test -e /run/stop', "command /bin/sh -c '/usr/bin/test ...'"],
  ["PGPASSWORD='open sesame now' psql", "command /bin/sh -c 'psql ...'"],
  // A word that may be part of a value is never taken for the program.
  ['PGPASSWORD="open sesame now" psql', 'command /bin/sh'],
  ['PGPASSWORD=open\\ sesame psql', 'command /bin/sh'],
  ['token=$(echo sesame now); curl', 'command /bin/sh'],
])('the shell code %s is named without its arguments', (code, name) => {
  expect(namesOf(shell(code))).toEqual([name]);
});

test('only the checks that would have the same name are numbered', () => {
  expect(namesOf(shell('test -e /a'), { command: 'dig example.lan' }, shell('test -e /b'), { tcp: 80 })).toEqual([
    "command /bin/sh -c 'test ...' #1",
    "command /bin/sh -c 'dig ...'",
    "command /bin/sh -c 'test ...' #3",
    'tcp 80',
  ]);
});
