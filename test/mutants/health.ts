/**
 * Planted bugs in health detection: interfaces, peers, and frames that are replayed, forged or sent under a different
 * configuration.
 */

import type { Mutant } from './mutant.js';

export const HEALTH_MUTANTS: readonly Mutant[] = [
  {
    name: 'judged-before-draining',
    plants: 'a daemon that was frozen blames other nodes for the messages that it missed',
    edits: [
      {
        file: 'drivers/simulator/daemon/driver.ts',
        find: "    if (forMs > this.#options.timing.pollMs / 2) this.#deliver({ kind: 'stalled', forMs });\n",
        replace: '    void forMs;\n',
      },
      {
        file: 'drivers/simulator/daemon/driver.ts',
        find: '    while (!this.frozen && this.#unread.length > 0) this.#deliver(this.#unread.shift()!);',
        replace:
          '    this.#woke();\n    while (!this.frozen && this.#unread.length > 0) this.#deliver(this.#unread.shift()!);',
      },
    ],
    caughtBy: ['S10'],
    aim: 'stutters',
    seed: 1,
  },
  {
    name: 'two-nics-marked-down',
    plants: 'an interface that receives nothing is marked down without confirmation from a third interface',
    edits: [
      {
        file: 'src/core/health/interfaces/nic-diagnosis.ts',
        find: 'othersReceive = missesWhatOthersReceive(evidence);',
        replace: 'othersReceive = missesWhatOthersReceive(evidence) || evidence.proven;',
      },
    ],
    caughtBy: ['S10', 'L2', 'L6'],
    aim: 'silent-standby',
    seed: 3,
  },
  {
    name: 'full-polling-skipped',
    plants: 'a missed poll frame does not start a test of all interfaces',
    edits: [
      {
        file: 'src/core/health/poller/poller.ts',
        find: '  }\n  enterFullPolling(context, net, net.holdMs, cause, evidence);',
        replace: '  }\n  void [cause, evidence];',
      },
    ],
    caughtBy: ['L2', 'L3'],
    aim: 'silent-primary',
    seed: 1,
  },
  {
    name: 'up-delay-skipped',
    plants: 'an interface counts as repaired as soon as it has a carrier',
    edits: [
      {
        file: 'src/core/health/interfaces/nic-evaluation.ts',
        find: '    if (now - since < upDelayMs) {',
        replace: '    if (now - since < 0 * upDelayMs) {',
      },
    ],
    caughtBy: ['L6', 'S10'],
    aim: 'flapping-primary',
    seed: 1,
  },
  {
    name: 'flaps-forgotten',
    plants: 'addresses fail back to an interface no matter how often its link flaps',
    edits: [
      {
        file: 'src/core/health/interfaces/flap.ts',
        find: '  if (nic.downs.length <= net.flapMax) return;',
        replace: '  if (nic.downs.length <= 1000 * net.flapMax) return;',
      },
    ],
    caughtBy: ['L6'],
    aim: 'flapping-primary',
    seed: 1,
  },
  {
    name: 'replay-window-off',
    plants: 'a replayed heartbeat is accepted',
    edits: [
      {
        file: 'src/core/health/sessions/replay.ts',
        find: '  if (sequence > replayWindow.highest) return false;',
        replace: '  if (sequence > 0) return false;',
      },
    ],
    caughtBy: ['S5'],
    aim: 'replayed',
    seed: 1,
  },
  {
    name: 'poll-replay-off',
    plants: 'a replayed poll frame is accepted',
    edits: [
      {
        file: 'src/core/health/sessions/session.ts',
        find: '  if (poll.sequence <= (nic.hears[key]?.sequence ?? 0) || poll.sequence <= sender.settled) return ',
        replace: '  if (poll.sequence <= 0) return ',
      },
    ],
    caughtBy: ['S5'],
    aim: 'replayed',
    seed: 1,
  },
  {
    name: 'damaged-beat-taken',
    plants: 'heartbeats are not authenticated',
    edits: [
      {
        file: 'drivers/simulator/daemon/plain-cipher.ts',
        find: '      for (let i = 0; i < TAG_LENGTH; i++) if (expected[i] !== sealed[end + i]) return null;',
        replace: '      void expected;',
      },
    ],
    caughtBy: ['S5'],
    aim: 'replayed',
    seed: 2,
  },
  {
    name: 'other-file-counts',
    plants: 'the vote of a node with a different configuration is counted',
    edits: [
      {
        file: 'src/core/health/sessions/admission.ts',
        find: '  if (!shortConfigDigest(env).startsWith(heartbeat.digest)) {',
        replace: '  if (!shortConfigDigest(env).startsWith(heartbeat.digest) && now < 0) {',
      },
    ],
    caughtBy: ['S12'],
    aim: 'other-file',
    seed: 1,
  },
  {
    name: 'lone-draft-activated',
    plants: 'a node activates its edited file although no other node was restarted with it (rules F8, F9)',
    edits: [
      {
        file: 'src/core/reconfig/draft.ts',
        find: 'agreeing.length + 1 < draft.needed',
        replace: 'agreeing.length + 2 < draft.needed',
      },
    ],
    caughtBy: ['S28'],
    aim: 'lone-draft',
    seed: 1,
  },
  {
    name: 'long-frames-unheeded',
    plants: 'an interface that drops large frames counts as healthy',
    edits: [
      {
        file: 'src/core/health/quality/sender.ts',
        find: 'probe.isLarge ? mtu + ETHERNET_HEADER_LENGTH : 0',
        replace: '0',
      },
    ],
    caughtBy: ['L6'],
    aim: 'small-frames-only',
    seed: 1,
  },
];
