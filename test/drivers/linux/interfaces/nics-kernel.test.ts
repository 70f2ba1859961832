import { expect, it } from 'vitest';
import { asRoot, Namespace } from '../inside.js';

it.skipIf(!asRoot)(
  'two NICs that swap their names are both found when each is refreshed separately (needs root)',
  async () => {
    const ns = new Namespace('nics', 'a');
    try {
      ns.ip('link add eth0 type veth peer name eth1');
      const found = await ns.call(new URL('../inside/nics.ts', import.meta.url), 'swapped', 'eth0', 'eth1');
      expect(found).toEqual(['eth0', 'eth1']);
    } finally {
      ns.remove();
    }
  },
);
