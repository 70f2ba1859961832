/** Tests the sockets for the ports of a bond on a veth pair. `npm run test:vm -- bond-ports` tests them on real bonds. */

import { beforeAll, describe, expect, it } from 'vitest';
import { asRoot, Namespace } from '../inside.js';
import type { runAll } from '../inside/bond-ports.js';

describe.skipIf(!asRoot)('the sockets on the ports of a bond (needs root)', () => {
  let seen: Awaited<ReturnType<typeof runAll>>;
  beforeAll(async () => {
    const ns = new Namespace('port', 'a');
    try {
      ns.ip('link add eth0 up type veth peer name eth1');
      ns.ip('link set eth1 up');
      seen = await ns.call(new URL('../inside/bond-ports.ts', import.meta.url), 'runAll');
    } finally {
      ns.remove();
    }
  }, 60_000);

  it.each([
    { role: 'backup', frames: ['poll'] },
    { role: 'member', frames: ['memberPoll', 'reply4', 'reply6'] },
  ] as const)('one socket on a $role port gives each VLAN only its incoming $frames', ({ role, frames }) => {
    const got = ['vlan0', 'vlan7'].flatMap((nic) => frames.map((frame) => `${nic} eth0 ${frame}`));
    expect(seen[role]).toEqual({ sockets: 1, got, hasJoined: true, hasLeft: true });
  });

  it('an LACP member sends with the tag of the VLAN, and a backup port never sends', () => {
    expect([seen.sentByMember, seen.sentByBackup]).toEqual([['vlan7 eth1 memberPoll'], ['port-unwatched']]);
  });

  it('a bond whose socket cannot be opened is untestable until the next attempt', () => {
    const log = ['port-unwatched', 'observe vlan0', 'observe vlan0'];
    expect(seen.failure).toEqual({ isUntestable: [true, false], sockets: 1, log });
  });
});
