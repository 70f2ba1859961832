/** Tests which inputs cause an evaluation of a network whose addresses are on a standby interface. */

import { expect, test } from 'vitest';
import type { NodeNet } from '../../../../src/base/cluster.js';
import type { NicHealthVerdict } from '../../../../src/core/health/interfaces/nic-state.js';
import type { Input } from '../../../../src/core/input.js';
import { canSkipNetEvaluation } from '../../../../src/core/takeover/switch/skip-evaluation.js';
import { initialNetState } from '../../../../src/core/takeover/switch/state.js';
import { ETHERTYPE_POLL } from '../../../../src/core/wire/ethernet.js';
import { LINK_PROBE_VERSION } from '../../../../src/core/wire/link-probe.js';

const POLL_VERSION = 1;

test.each([
  ['a link probe is skipped', LINK_PROBE_VERSION, {}, true],
  ['a poll frame is evaluated, because it may allow the failback', POLL_VERSION, {}, false],
  ['a link probe does not postpone work that is due', LINK_PROBE_VERSION, { lookAt: 1000 }, false],
  ['a link probe does not postpone a repair', LINK_PROBE_VERSION, { dirty: true }, false],
])(
  'on a standby, %s',
  (_, version, { lookAt = null, dirty = false }: { lookAt?: number | null; dirty?: boolean }, isSkipped) => {
    const bytes = Buffer.alloc(60);
    bytes.writeUInt16BE(ETHERTYPE_POLL, 12);
    bytes[14] = version;
    const input: Input = { kind: 'frame-received', nic: 'eth1', bytes };
    const net = { ...initialNetState('public', 'eth1', 0), dirty };
    Object.assign(net.evaluation, { health: 'up', lookAt });
    const verdict = { health: 'up' } as NicHealthVerdict;
    expect(canSkipNetEvaluation(1000, { primary: 'eth0' } as NodeNet, net, verdict, input)).toBe(isSkipped);
  },
);
