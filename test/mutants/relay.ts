/** Planted bugs in relayed moves and drains. There is at least one for each of the rules M1 to M8. */

import type { Mutant } from './mutant.js';

const SOURCE = 'src/core/takeover/relay/source.ts';

export const RELAY_MUTANTS: readonly Mutant[] = [
  {
    name: 'started-without-offer',
    plants: 'the destination node of a relayed move starts before the source node has offered the package (rule M1)',
    edits: [
      {
        file: 'src/core/takeover/relay/permission.ts',
        find: 'return incoming.peerStep === null ? null : granted;',
        replace: 'return granted;',
      },
    ],
    caughtBy: ['S1'],
    aim: 'relayed-moves',
    seed: 1,
  },
  {
    name: 'switched-before-armed',
    plants: 'the source node begins to forward before the destination node is armed (rule M2)',
    edits: [
      { file: SOURCE, find: "return relay.peerStep === 'armed' &&", replace: 'return relay.peerStep !== null &&' },
    ],
    caughtBy: ['L9'],
    aim: 'relayed-moves',
    seed: 3,
  },
  {
    name: 'held-before-switch',
    plants: 'the destination node holds the addresses before the source node has stopped holding them (rule M3)',
    edits: [
      {
        file: 'src/core/takeover/relay/reports.ts',
        find: "? 'offered' : null;",
        replace: "? (relay.step === 'switching' ? 'released' : 'offered') : null;",
      },
    ],
    caughtBy: ['S1'],
    aim: 'relayed-moves',
    seed: 13,
  },
  {
    name: 'linger-skipped',
    plants: 'the source node removes the addresses before it has answered the requests that it accepted (rule M4)',
    edits: [
      {
        file: SOURCE,
        find: "drainMs === undefined ? 'lingering' :",
        replace: "drainMs === undefined ? 'forwarding' :",
      },
    ],
    caughtBy: ['L9'],
    aim: 'relayed-moves',
    seed: 3,
  },
  {
    name: 'sockets-not-listed',
    plants: 'the source node begins a drain without recording the connections that are already open (rule M5)',
    edits: [
      {
        file: SOURCE,
        find: "enter(context, relay, 'listing');\n      return askAboutConnections(context, name, relay, 'keep');",
        replace: "return enter(context, relay, 'switching');",
      },
    ],
    caughtBy: ['L9'],
    aim: 'relayed-moves',
    seed: 2,
  },
  {
    name: 'drain-left-hanging',
    plants: 'the connections that remain at the deadline of a drain are not reset (rule M5)',
    edits: [
      {
        file: SOURCE,
        find: "askAboutConnections(context, name, relay, 'reset');",
        replace: "enter(context, relay, 'forwarding');",
      },
    ],
    caughtBy: ['L9'],
    aim: 'relayed-moves',
    seed: 33,
  },
  {
    name: 'segments-not-returned',
    plants: 'the destination node answers the connections that the source node is draining (rule M6)',
    edits: [
      {
        file: 'src/core/takeover/relay/gate-rules.ts',
        find: "return { step: 'returning', drains };",
        replace: 'return null;',
      },
    ],
    caughtBy: ['S19'],
    aim: 'relayed-moves',
    seed: 2,
  },
  {
    name: 'returned-after-switch',
    plants: 'a relayed package returns to its source node while the destination node may still have a lease (rule M7)',
    edits: [
      {
        file: 'src/core/membership/moves/transitions.ts',
        find: 'isReleasedByPlacedNode(context, coordinator, name, present)',
        replace: 'true',
      },
      {
        file: 'src/core/membership/moves/move-view.ts',
        find: 'isReleasedByPlacedNode({ env, state, now }, election, name, placement)',
        replace: 'true',
      },
    ],
    caughtBy: ['S1', 'S11'],
    aim: 'relayed-moves',
    seed: 46,
  },
  {
    name: 'move-back-stops-returning',
    plants: 'in a move back, the new node answers the connections that the old node is still draining (rule M8)',
    edits: [
      {
        file: 'src/core/takeover/relay/relay.ts',
        find: "return !isBeforeSwitch(outgoing) || outgoing.peerStep === 'drained';",
        replace: 'return true;',
      },
    ],
    caughtBy: ['S19'],
    aim: 'relayed-moves',
    seed: 7,
  },
  {
    name: 'relay-outlives-lease',
    plants: 'the rules of a relayed move stay in the kernel for a second longer than the lease',
    edits: [
      {
        file: 'src/core/takeover/floating/gate-request.ts',
        find: "kind: 'write-gate', id, ...desired,",
        replace:
          "kind: 'write-gate', id, ...desired, ...(desired.relays && desired.held.length === 0 && { leaseEnd: desired.leaseEnd! + 1000 }),",
      },
    ],
    caughtBy: ['S2'],
    aim: 'relayed-moves',
    seed: 9,
  },
];
