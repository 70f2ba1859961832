/** Planted bugs in cluster membership: votes, the cluster state, voters and the arbiter. */

import type { Mutant } from './mutant.js';

export const MEMBERSHIP_MUTANTS: readonly Mutant[] = [
  {
    name: 'age-guessed',
    plants: 'after a restart, a voter assumes that it last answered a coordinator long ago',
    edits: [
      {
        file: 'src/core/membership/membership.ts',
        find: '  beginListening(state.contact, now);',
        replace: '  beginListening(state.contact, now);\n  state.contact.answeredAt = now - 5000;',
      },
    ],
    caughtBy: ['S1', 'S9', 'S11'],
    aim: 'others-restart',
    seed: 1,
  },
  {
    name: 'vote-not-synced',
    plants: 'a node sends a message before the state that the message depends on is stored on disk',
    edits: [
      {
        file: 'src/core/membership/replication/outbox.ts',
        find: '{ after: state.storage.lastRequestedId, to, message, again: isResend }',
        replace: '{ after: state.storage.lastStoredId, to, message, isResend }',
      },
    ],
    caughtBy: ['S1', 'S4', 'L3', 'S9', 'S11'],
    aim: 'promise-forgotten',
    seed: 10,
  },
  {
    name: 'old-document-elected',
    plants: 'a node without the latest cluster state can be elected coordinator',
    edits: [
      {
        file: 'src/core/membership/elections/election.ts',
        find: '  return compareVersions(version, clusterStateVersionInRecord(state.record)) >= 0;',
        replace: '  return version !== null || state !== null;',
      },
    ],
    caughtBy: ['S1', 'S4', 'S9', 'S11'],
    aim: 'old-document',
    seed: 1,
  },
  {
    name: 'joint-skipped',
    plants: 'the set of voters changes in one step, without a majority of the old voters',
    edits: [
      {
        file: 'src/core/membership/voters/voters.ts',
        find: '{ ...clusterState, voters, lentVoters }',
        replace: '{ ...clusterState, voters: { next: voters.next }, lentVoters }',
      },
    ],
    caughtBy: ['S1', 'S4', 'S9', 'S11'],
    aim: 'voters-shrink',
    seed: 7,
  },
  {
    name: 'no-wait-after-election',
    plants: 'a new coordinator does not wait for the leases granted by its predecessor to expire',
    edits: [
      {
        file: 'src/core/membership/elections/election.ts',
        find: 'lastAnsweredAt + maxLeaseExpiryMs(env, clusterState)',
        replace: 'Math.min(context.now, lastAnsweredAt + maxLeaseExpiryMs(env, clusterState))',
      },
    ],
    caughtBy: ['S1', 'S9', 'S11'],
    aim: 'others-restart',
    seed: 1,
  },
  {
    name: 'given-away-early',
    plants: 'a package fails over as soon as its active node stops responding, even if that node still has a lease',
    edits: [
      {
        file: 'src/core/membership/moves/release.ts',
        find: 'now >= lostWithLeasesExpiredAt(',
        replace: 'now >= nodeLostAt(',
      },
    ],
    caughtBy: ['S1', 'S9', 'S11'],
    aim: 'others-restart',
    seed: 1,
  },
  {
    name: 'grant-beyond-own-lease',
    plants: 'a coordinator grants full-length leases even if its own lease is about to expire',
    edits: [
      {
        file: 'src/core/membership/replication/coordinator.ts',
        find: 'Math.min(leaseMs(timing), majorityLeaseEnd(env, state, coordinator) - now)',
        replace: 'leaseMs(timing)',
      },
    ],
    caughtBy: ['S1', 'S2', 'S9', 'S11'],
    aim: 'coordinator-and-holder',
    seed: 1,
  },
  {
    name: 'halt-claimed-early',
    plants: 'a package counts as released as soon as it begins to stop',
    edits: [
      {
        file: 'src/core/membership/replication/follower.ts',
        find: '  return packageNames(env).filter((name) => env.jobs[name]?.held ?? true);',
        replace:
          "  return packageNames(env).filter((name) => (env.jobs[name]?.held ?? true) && env.jobs[name]?.state !== 'halting');",
      },
    ],
    caughtBy: ['S1', 'S9', 'S11'],
    aim: 'moves-with-stops',
    seed: 2,
  },
  {
    name: 'uncommitted-served',
    plants: 'a node serves a package before it knows that the placement is committed',
    edits: [
      {
        file: 'src/core/membership/leases/lease.ts',
        find: 'const isGranted = lease.term === durable.version.term && compareVersions(epoch, lease.committed) <= 0;',
        replace: 'const isGranted = lease.term === durable.version.term;',
      },
    ],
    caughtBy: ['S1', 'S4', 'S9', 'S11'],
    aim: 'proposal-lost',
    seed: 2,
  },
  {
    name: 'answer-counted-on-arrival',
    plants: 'a coordinator measures its lease from the arrival of a reply, instead of from when it sent the request',
    edits: [
      {
        file: 'src/core/membership/replication/coordinator.ts',
        find: '  ackReceived(election, voterKey({ name: node, storageId }), sentAt, version);',
        replace: '  ackReceived(election, voterKey({ name: node, storageId }), now, version);',
      },
    ],
    caughtBy: ['S1', 'S2', 'S9', 'S11'],
    aim: 'late-answers',
    seed: 1,
  },
  {
    name: 'other-term-answered',
    plants: 'a node replies to the coordinator of an earlier term, which counts the reply',
    edits: [
      {
        file: 'src/core/membership/replication/follower.ts',
        find: "    return enqueueMessage(state, node, {\n      kind: 'reply',\n      pre: true,\n      yes: false,\n      term: state.record.term,\n      storageId,\n      round: 0,\n      ageMs: 0,\n    });",
        replace:
          "    const [version, held] = [clusterStateVersionInRecord(state.durable), packagesWithAddressesOnHost(context.env)];\n    const own = nextMessageSequence(context);\n    return enqueueMessage(state, node, { kind: 'answer', term, echo: { incarnation, sequence }, sequence: own, storageId, version, held });",
      },
    ],
    caughtBy: ['S1', 'S2', 'S9', 'S11'],
    aim: 'coordinator-cut-off',
    seed: 5,
  },
  {
    name: 'arbiter-id-reused',
    plants: 'an arbiter that has lost its data still counts as the same voter',
    edits: [
      {
        file: 'src/core/membership/arbiter/arbiter.ts',
        find: '  const storageId = randomHexWords(env, 4);\n',
        replace: "  const storageId = 'a'.repeat(32);\n",
      },
    ],
    caughtBy: ['S1', 'S2', 'L3', 'S9', 'S11'],
    aim: 'arbiter-forgets',
    seed: 1,
  },
  {
    name: 'arbiter-compare-skipped',
    plants: 'the arbiter accepts a write even if its record has changed since it was read',
    edits: [
      {
        file: 'drivers/simulator/arbiter/arbiter.ts',
        find: '        if (created !== String(key.created) || modified !== String(key.modified) || expectText !== key.text)',
        replace: '        if (created !== String(key.created) && modified === String(key.created))',
      },
    ],
    caughtBy: ['S1', 'S2', 'S9', 'S11'],
    aim: 'split-through-arbiter',
    seed: 1,
  },
  {
    name: 'late-ack-from-arrival',
    plants: "the arbiter's late acknowledgment counts from its arrival",
    edits: [
      {
        file: 'src/core/membership/arbiter/arbiter.ts',
        find: 'isAckTooLateToServe(context, at) ? NEVER : at',
        replace: 'context.now',
      },
    ],
    caughtBy: ['S1', 'S2', 'S9', 'S11'],
    aim: 'slow-arbiter',
    seed: 3,
  },
  {
    name: 'vote-with-state-has-no-age',
    plants: 'a node that is elected and acknowledged by one write ignores when the arbiter last answered a coordinator',
    edits: [
      {
        file: 'src/core/membership/arbiter/arbiter.ts',
        find: 'arbiter.ackedWithVoteAt = at;',
        replace: '[arbiter.ackedWithVoteAt, election.votes[voter]] = [at, NEVER];',
      },
    ],
    caughtBy: ['S1', 'S2', 'S9', 'S11'],
    aim: 'slow-arbiter',
    seed: 1,
  },
  {
    name: 'resumed-in-later-term',
    plants: 'a coordinator resumes after a pause although the arbiter has elected another node',
    edits: [
      {
        file: 'src/core/membership/arbiter/arbiter-pause.ts',
        find: 'hasSuspendedOffice(context) ? arbiter.suspended!.election : null;',
        replace: 'arbiter.suspended?.election ?? null;',
      },
      {
        file: 'src/core/membership/arbiter/arbiter-pause.ts',
        find: 'coordinator === null || !mayActAsCoordinator(context)',
        replace: 'coordinator === null',
      },
    ],
    caughtBy: ['S1', 'S2', 'S9', 'S11'],
    aim: 'slow-arbiter',
    seed: 4,
  },
  {
    name: 'vote-kept-without-clients',
    plants: 'a coordinator that cannot reach any client renews its lease with the arbiter at the normal rate',
    edits: [
      {
        file: 'src/core/membership/arbiter/arbiter-yield.ts',
        find: "  if (reach === 'well') return { counts: 'nodes'",
        replace: "  if (reach !== undefined) return { counts: 'nodes'",
      },
    ],
    caughtBy: ['L1'],
    aim: 'blind-holder',
    seed: 1,
  },
  {
    name: 'storage-id-reused',
    plants: 'a voter that has lost its stored state returns as the same voter',
    edits: [
      {
        file: 'src/core/membership/replication/durable.ts',
        find: '{ storageId: generateStorageId(env), term: 0,',
        replace:
          "{ storageId: (void generateStorageId, env.self.name.charCodeAt(0).toString(16).padStart(32, '0')), term: 0,",
      },
    ],
    caughtBy: ['S1', 'S2', 'S4', 'S9', 'S11'],
    aim: 'disk-lost-in-a-split',
    seed: 1,
  },
  {
    name: 'joint-for-ever',
    plants: 'a change to the set of voters never completes',
    edits: [
      {
        file: 'src/core/membership/voters/voters.ts',
        find: '  if (clusterState?.voters.previous === undefined || clusterStateIfChangeable',
        replace:
          '  if (clusterState?.voters.previous === undefined || clusterState.version.revision > 0 || clusterStateIfChangeable',
      },
    ],
    caughtBy: ['L5'],
    aim: 'disk-lost',
    seed: 1,
  },
  {
    name: 'other-storage-unseen',
    plants: 'voters are compared by name only, so a node with a new storage ID never gets a vote',
    edits: [
      {
        file: 'src/core/membership/voters/voters.ts',
        find: '  return voters.map(voterKey).sort().join(',
        replace: '  return voterNames(voters).sort().join(',
      },
    ],
    caughtBy: ['L5'],
    aim: 'disk-lost',
    seed: 1,
  },
  {
    name: 'deaf-to-polls',
    plants: 'with `quorum: none`, poll frames do not count as a sign that the other node is alive',
    edits: [
      {
        file: 'src/core/membership/without-quorum/solo.ts',
        find: '  if (!health.isAliveWithoutHeartbeats(name, now) || ',
        replace: "  if (!health.isAliveWithoutHeartbeats(name, now) || name !== '' || ",
      },
    ],
    caughtBy: ['S1'],
    aim: 'heartbeats-kept-out',
    seed: 1,
  },
  {
    name: 'looking-shuts',
    plants: 'a fence agent that only checks status counts as having fenced the node',
    edits: [
      {
        file: 'src/core/membership/fencing/fence-agent.ts',
        find: "  if (HEURISTIC_AGENTS.test(run.agent)) return 'gate';",
        replace: "  if (HEURISTIC_AGENTS.test(run.agent)) return 'node';",
      },
    ],
    caughtBy: ['S1', 'S9', 'S11'],
    aim: 'looked-around',
    seed: 1,
  },
  {
    name: 'receiver-told-early',
    plants: 'the destination node of a planned move can start the package before the source node has released it',
    edits: [
      {
        file: 'src/core/membership/moves/handover.ts',
        find: '    if (node === destination && !isListed(coordinator.released, key)) stopBefore(epoch);\n',
        replace: '    if (node === destination && destination === null) stopBefore(epoch);\n',
      },
    ],
    caughtBy: ['S1', 'S9', 'S11'],
    aim: 'ill-in-a-move',
    seed: 1,
  },
  {
    name: 'source-node-forgotten',
    plants: 'a planned move that was interrupted continues without waiting for the source node',
    edits: [
      {
        file: 'src/core/membership/moves/transitions.ts',
        find: '  if (kept !== null) return kept;',
        replace: '  if (present.node === wanted.node) return kept ?? place(transition);',
      },
      {
        file: 'src/core/placement/decision.ts',
        find: "move.is !== 'none' && snapshot.released[name] !== true",
        replace: 'false',
      },
    ],
    caughtBy: ['S1', 'S9', 'S11'],
    aim: 'move-countermanded',
    seed: 20,
  },
];
