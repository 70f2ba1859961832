import { expect, test } from 'vitest';
import type { ReachabilityEvidence } from '../../src/core/reporting/status-details.js';
import { describeReachability } from '../../src/render/wording/status-details.js';

type Probe = ReachabilityEvidence['probes'][number];
const ping: Probe = { kind: 'ping', node: 'alpha', address: '192.0.2.100', target: '192.0.2.1' };
const check: Probe = { kind: 'check', node: 'alpha', check: 'tcp 80', observers: ['beta'], repeatsLocalCheck: true };

test.each<[ReachabilityEvidence['state'], Probe[], string]>([
  ['reachable', [check, ping], 'the check tcp 80 passes from beta, and 192.0.2.1 answers pings from 192.0.2.100'],
  ['partial', [ping], '192.0.2.1 answers pings from alpha, but not from the virtual IP 192.0.2.100'],
  ['doubtful', [check], 'the check tcp 80 fails from beta, and no client has been seen to fail'],
  [
    'doubtful',
    [{ ...check, repeatsLocalCheck: false }],
    'the check tcp 80 fails from beta, but no second node can confirm that',
  ],
  ['unreachable', [check], 'the check tcp 80 fails from beta, although it passes locally on alpha'],
  ['unreachable', [{ ...check, repeatsLocalCheck: false }], 'the check tcp 80 fails from beta'],
])('the evidence of the state %s is described (%#)', (state, probes, text) => {
  expect(describeReachability({ state, code: 'probed', probes })).toBe(text);
});
