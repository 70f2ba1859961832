/** Tests which step one evaluation of a network takes. The network is on its primary eth0, and eth1 is its standby. */

import { expect, test } from 'vitest';
import { failOverOrRepairNetIfNeeded } from '../../../../src/core/takeover/switch/interface-failover.js';
import { pendingChange } from '../../../../src/core/takeover/switch/progress.js';
import type { NetState } from '../../../../src/core/takeover/switch/state.js';
import { contextOf } from '../direct-context.js';
import { FloatingBench } from '../floating/floating-bench.js';

const CHANGES = {
  down: (bench) => bench.health('eth0', 'down', 'silent'),
  lossy: (bench) => Object.assign(bench.verdicts['eth0']!, { loss: { state: 'lossy', cleaner: ['eth1'] } }),
  'no-standby': (bench) => bench.health('eth1', 'down', 'silent'),
  'set-down': (bench) => (bench.env.host['eth0']!.admin = false),
  shutdown: (bench) => Object.assign(bench.state, { stopping: { phase: 'leaving' } }),
  'was-down': (_, net) => (net.evaluation.health = 'down'),
  'never-up': (_, net) => (net.evaluation.wasUp = false),
  'retry-delay': (bench, net) => (net.outcomes.retryAt = bench.now + 1),
  busy: (bench, net) => (net.progress.phase = { is: 'observing', nics: ['eth0'], since: bench.now }),
  ifup: (_, net) => (net.hostScripts.expectsIfup = true),
  'link-lost': (_, net) => (net.linkLoss = { is: 'down' }),
  interrupted: (_, net) => (net.progress.unfinished = 'eth1'),
  unconfigured: (bench, net) => {
    bench.env.host['eth0']!.groups = [];
    net.progress.unfinished = 'eth0';
  },
} satisfies Record<string, (bench: FloatingBench, net: NetState) => unknown>;

test.each<[string, (keyof typeof CHANGES)[], string]>([
  ['a healthy interface stays', [], 'nothing'],
  ['a failed interface is left', ['down'], 'switch silent'],
  ['a failover needs a standby', ['down', 'no-standby'], 'no-fit-standby'],
  ['one change runs at a time', ['down', 'busy'], 'nothing'],
  ['a stopping daemon begins no failover', ['down', 'shutdown'], 'nothing'],
  ['an interface may be slow to come up', ['down', 'never-up'], 'nothing'],
  ['a failed failover is retried later', ['down', 'was-down', 'retry-delay'], 'nothing'],
  ['a failed repair is retried later', ['unconfigured', 'retry-delay'], 'nothing'],
  ['a new failure ends the retry delay', ['down', 'retry-delay'], 'switch silent'],
  ['an interrupted move comes first', ['interrupted', 'down'], 'switch unfinished'],
  ['an interrupted move does not wait for the old interface', ['interrupted', 'set-down'], 'switch unfinished'],
  ['the active interface is completed', ['unconfigured'], 'mend unfinished'],
  ['an interface that is set down takes no routes', ['unconfigured', 'set-down'], 'nothing'],
  ['ifup may still be configuring it', ['unconfigured', 'ifup', 'link-lost'], 'nothing'],
  ['a link loss alone is no sign of ifup', ['unconfigured', 'link-lost'], 'mend unfinished'],
  ['a failed interface is left incomplete', ['unconfigured', 'down'], 'switch silent'],
  ['it is completed if it cannot be left', ['unconfigured', 'down', 'no-standby'], 'mend unfinished'],
  ['it is completed during the startup grace', ['unconfigured', 'down', 'never-up'], 'mend unfinished'],
  ['a lossy interface is left', ['lossy'], 'switch lossy'],
  ['a lossy interface is completed first', ['unconfigured', 'lossy'], 'mend unfinished'],
])('%s', (_, changes, expected) => {
  const bench = new FloatingBench().start();
  const net = bench.state.nets['public']!;
  for (const change of changes) CHANGES[change](bench, net);
  failOverOrRepairNetIfNeeded(contextOf(bench), bench.env.self.nets[0]!, net);
  const begun = pendingChange(net);
  expect(begun ? `${begun.kind} ${begun.cause}` : (net.evaluation.refused ?? 'nothing')).toBe(expected);
});
