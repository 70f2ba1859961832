import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { asRoot, Namespace } from '../inside.js';

const module = new URL('../inside/sock-diag.ts', import.meta.url);

describe.skipIf(!asRoot)('sock_diag (needs root)', () => {
  let ns: Namespace;
  beforeAll(() => {
    ns = new Namespace('diag', 'a');
    for (const i of [1, 2, 3, 4]) {
      ns.ip(`address add 10.9.0.${i}/32 dev lo`);
      ns.ip(`address add fd09::${i}/128 dev lo nodad`);
    }
    ns.run(
      'nft',
      'table ip t { chain c { type filter hook input priority 0; tcp sport 5007 tcp flags == ack drop; }; }',
    );
  });
  afterAll(() => ns.remove());

  it('lists IPv4, IPv4-mapped, IPv6 and half-open connections of the given addresses, and nothing else', async () => {
    expect(await ns.call(module, 'listKinds')).toEqual([
      '127.0.0.1 5001 to 10.9.0.1 81 established, 3 unread, owned',
      '127.0.0.1 5002 to 10.9.0.1 82 established, 0 unread, owned',
      '127.0.0.1 5007 to 10.9.0.1 81 syn-recv, 0 unread, no owner',
      '::1 5003 to fd09::1 82 established, 0 unread, owned',
    ]);
  });

  it('destroys exactly the listed connections, resets their clients, and skips those that are gone', async () => {
    expect(await ns.call(module, 'destroyMany')).toEqual({
      cookies: 900,
      destroyed: 900,
      destroyedAgain: 0,
      resets: 900,
      left: 1,
    });
  });
});
