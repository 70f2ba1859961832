/**
 * Defines strategies for events in a healthy cluster: moves, restarts, new configuration files, lost disks and foreign
 * addresses.
 */

import type { Random } from '../../../../drivers/simulator/random.js';
import { faultAt, type Injection } from '../injection.js';
import { chance, pick } from '../sampling.js';
import type { FaultInjectionStrategy } from './fixture.js';
import {
  FIRST_INJECTION_MS,
  buildClusterFromSpec,
  CLUSTER_FORMED_BY_MS,
  FAULT_DURATION_UNTIL_RECOVERY_MS,
  FAST_ELECTION_TIMING,
  buildSchedule,
  TWO_PACKAGES,
  type GeneratedClusterAndSchedule,
} from './fixture.js';
import { clusterSpecWithRoutes } from './link-detection.js';
import { movePackageAt } from './partitions.js';

/**
 * Pauses the active node's daemon between the steps (arm, check, act) of an update to its gate, the nftables rules that
 * enforce its lease. The node loses contact with all other nodes meanwhile.
 */
function pauseDuringGateWrite(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('stop-in-the-gate', { nodes: 3 });
  const holder = pick(random, ['first', 'second']);
  const nth = pick(random, [1, 2, 2, 2, 5]);
  const forMs = Math.round(random.between(950, 2500));
  return {
    generated,
    schedule: buildSchedule(
      [
        movePackageAt(CLUSTER_FORMED_BY_MS, holder),
        faultAt(FIRST_INJECTION_MS, `pause ${holder} gate ${nth} ${forMs}ms`),
      ],
      {
        endsAt: FIRST_INJECTION_MS + forMs + 500,
      },
    ),
  };
}

/** Manually adds a virtual IP back on the node that it just left, while that node serves another package. */
function leftover(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('leftover', { nodes: 2, arbiter: 'etcd', packages: TWO_PACKAGES });
  const at = FIRST_INJECTION_MS + random.between(100, 1500);
  return {
    generated,
    schedule: buildSchedule([
      movePackageAt(CLUSTER_FORMED_BY_MS, 'first', 'mail'),
      movePackageAt(CLUSTER_FORMED_BY_MS + 100, 'first'),
      movePackageAt(FIRST_INJECTION_MS, 'second'),
      faultAt(at, 'add-address first.eth0 10.77.0.100/32', 800),
    ]),
  };
}

/**
 * Moves packages on old kernels, where nftables cannot block outgoing address announcements, so the daemon itself must
 * suppress them.
 */
function movesOnOldKernels(random: Random): GeneratedClusterAndSchedule {
  const nodes = ['alpha', 'beta', 'gamma'];
  const generated = buildClusterFromSpec('moves-on-old-kernels', {
    nodes: 3,
    packages: TWO_PACKAGES,
    topology: { oldKernels: nodes },
  });
  const injections: Injection[] = [movePackageAt(CLUSTER_FORMED_BY_MS, 'first')];
  for (let n = 1; n < 4; n++) {
    injections.push(
      movePackageAt(
        CLUSTER_FORMED_BY_MS + n * 700 + random.between(0, 300),
        pick(random, ['first', 'second', 'third']),
      ),
    );
  }
  if (chance(random, 0.4)) {
    injections.push(faultAt(CLUSTER_FORMED_BY_MS + 2500, 'isolate second', FAULT_DURATION_UNTIL_RECOVERY_MS));
  }
  return { generated, schedule: buildSchedule(injections) };
}

/** Makes the package's primary node repeatedly return for a short time and fail again. */
function primaryNodeFlaps(random: Random): GeneratedClusterAndSchedule {
  const packages = { web: { addresses: ['10.77.0.100'], failback: 'automatic' } };
  const generated = buildClusterFromSpec('home-comes-and-goes', { nodes: 3, packages });
  const offMs = Math.round(random.between(1200, 2000));
  const upMs = Math.round(random.between(1500, 3500));
  const injections = Array.from({ length: 4 }, (_, n) =>
    faultAt(FIRST_INJECTION_MS + n * (offMs + upMs), 'kill alpha', offMs),
  );
  return { generated, schedule: buildSchedule(injections) };
}

function holderDead(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('holder-dead', { nodes: 3 });
  const holder = pick(random, ['first', 'second']);
  return {
    generated,
    schedule: buildSchedule(
      [
        movePackageAt(CLUSTER_FORMED_BY_MS, holder),
        faultAt(
          FIRST_INJECTION_MS,
          `${pick(random, ['power-off', 'kill'])} ${holder}`,
          FAULT_DURATION_UNTIL_RECOVERY_MS,
        ),
      ],
      {
        endsAt: FIRST_INJECTION_MS + 3000,
        healsAll: false,
      },
    ),
  };
}

/**
 * Makes the source or destination node fail at the moment of a move. It dies, freezes, cannot write its disk, or is too
 * slow to keep a lease. All other nodes are healthy, and the fault outlasts the request timeout.
 */
function nodeFailsDuringMove(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('ill-in-a-move', { nodes: pick(random, [3, 4, 5]), timing: 'default' });
  const failing = pick(random, ['third', 'third', 'second']);
  const how = pick(random, [
    `power-off ${failing}`,
    `freeze ${failing}`,
    `disk-read-only ${failing}`,
    `delay 400ms ${failing}.eth0`,
    `delay 400ms ${failing}.eth0`,
  ]);
  return {
    generated,
    schedule: buildSchedule(
      [
        movePackageAt(FIRST_INJECTION_MS, 'third'),
        faultAt(FIRST_INJECTION_MS + Math.round(random.between(-60, 120)), how, FAULT_DURATION_UNTIL_RECOVERY_MS),
      ],
      {
        endsAt: FIRST_INJECTION_MS + 16_000,
      },
    ),
  };
}

/** Moves a package to a node shortly after that node has found that it cannot write its state. */
function moveToAFullDisk(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('move-to-a-full-disk', {
    nodes: pick(random, [3, 4]),
    packages: TWO_PACKAGES,
  });
  const moveAt = FIRST_INJECTION_MS + Math.round(random.between(1100, 2500));
  return {
    generated,
    schedule: buildSchedule([
      faultAt(
        FIRST_INJECTION_MS,
        `${pick(random, ['disk-full', 'disk-read-only'])} third`,
        FAULT_DURATION_UNTIL_RECOVERY_MS,
      ),
      movePackageAt(FIRST_INJECTION_MS + 10, 'second', 'mail'),
      movePackageAt(moveAt, 'third'),
    ]),
  };
}

/** Replays all frames that have passed through a switch. */
function replayed(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('replayed', { nodes: 2, arbiter: 'etcd', standby: chance(random, 0.5) });
  const injections = [FIRST_INJECTION_MS, FIRST_INJECTION_MS + random.between(200, 900)].map((at) =>
    faultAt(at, 'replay left'),
  );
  if (chance(random, 0.5)) injections.push(faultAt(FIRST_INJECTION_MS - 400, 'kill second', 1));
  if (chance(random, 0.5)) injections.push(faultAt(FIRST_INJECTION_MS + 100, 'corrupt 30%', 1000));
  return { generated, schedule: buildSchedule(injections) };
}

/** Restarts one node with a different configuration file, and then isolates a second node. */
function otherFile(random: Random): GeneratedClusterAndSchedule {
  const later = { timing: { ...FAST_ELECTION_TIMING, margin: '35ms' } };
  const generated = buildClusterFromSpec('other-file', { nodes: 3, story: { later } });
  return {
    generated,
    schedule: buildSchedule([
      movePackageAt(CLUSTER_FORMED_BY_MS, 'first'),
      faultAt(FIRST_INJECTION_MS, 'new-file third'),
      faultAt(FIRST_INJECTION_MS + 1, 'restart third'),
      faultAt(FIRST_INJECTION_MS + random.between(400, 1200), `isolate ${pick(random, ['first', 'second'])}`, 2500),
    ]),
  };
}

/** Restarts one node with a draft, which must not become active, and then disturbs another node. */
function loneDraft(random: Random): GeneratedClusterAndSchedule {
  const later = { timing: { ...FAST_ELECTION_TIMING, margin: '35ms' } };
  const generated = buildClusterFromSpec('lone-draft', { nodes: 3, story: { later } });
  const [editor, other] = pick(random, [
    ['first', 'second'],
    ['third', 'first'],
  ]);
  return {
    generated,
    schedule: buildSchedule([
      movePackageAt(CLUSTER_FORMED_BY_MS, 'first'),
      faultAt(FIRST_INJECTION_MS, `draft-file ${editor}`),
      faultAt(FIRST_INJECTION_MS + 1, `${pick(random, ['kill', 'power-off'])} ${editor}`, random.between(1, 800)),
      faultAt(FIRST_INJECTION_MS + random.between(400, 2000), `isolate ${other}`, 2500),
    ]),
  };
}

/**
 * Gives the owner a configuration in which its addresses belong to another package or to none. The other nodes get that
 * file later.
 */
function addressesChange(random: Random): GeneratedClusterAndSchedule {
  const mac = chance(random, 0.3) ? { mac: '02:00:5e:00:01:10' } : {};
  const packages = {
    web: { addresses: TWO_PACKAGES.web.addresses.map((address) => ({ address, ...mac })) },
    mail: TWO_PACKAGES.mail,
  };
  const resources = (...addresses: string[]): unknown => addresses.map((address) => ({ address, net: 'public' }));
  const nodes = ['alpha', 'beta', 'gamma'];
  const later = pick(random, [
    { web: { nodes, resources: resources('10.77.0.120') }, mail: { nodes, resources: resources('10.77.0.110') } },
    {
      web: { nodes, resources: resources('10.77.0.110') },
      mail: { nodes, resources: resources(...TWO_PACKAGES.web.addresses) },
    },
    { mail: { nodes, resources: resources('10.77.0.110') } },
  ]);
  const generated = buildClusterFromSpec('addresses-change', {
    nodes: 3,
    packages,
    story: { later: { packages: later } },
  });
  const ends = pick(random, [
    faultAt(FIRST_INJECTION_MS + 1, 'restart first'),
    faultAt(FIRST_INJECTION_MS + 1, 'kill first', 1),
  ]);
  return {
    generated,
    schedule: buildSchedule(
      [movePackageAt(CLUSTER_FORMED_BY_MS, 'first'), faultAt(FIRST_INJECTION_MS, 'new-file first'), ends],
      {
        endsAt: FIRST_INJECTION_MS + 3000,
      },
    ),
  };
}

/** Manually adds a virtual IP, followed by an unmanaged address in the same subnet. */
function serviceAddressFirst(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('service-address-first', { nodes: 3 });
  const to = pick(random, ['alpha', 'beta']);
  const added = ['10.77.0.100/16', '10.77.0.50/16'].map((address) =>
    faultAt(FIRST_INJECTION_MS, `add-address ${to}.eth0 ${address}`),
  );
  return { generated, schedule: buildSchedule([movePackageAt(CLUSTER_FORMED_BY_MS, 'alpha'), ...added]) };
}

/**
 * Lets a conflicting host use a virtual IP without announcing it, so that only a query for the address reveals
 * it.
 */
function silentConflictingHost(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('stranger-answers', { nodes: 3, packages: TWO_PACKAGES });
  const claimed = pick(random, generated.addresses);
  return {
    generated,
    schedule: buildSchedule(
      [
        faultAt(
          FIRST_INJECTION_MS + random.between(0, 1000),
          `claim-silently router ${claimed}`,
          FAULT_DURATION_UNTIL_RECOVERY_MS,
        ),
      ],
      {
        endsAt: FIRST_INJECTION_MS + 13_000,
      },
    ),
  };
}

/** Restarts a voter with an empty disk while the voters are about to be changed or partitioned. */
function diskLost(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('disk-lost', { nodes: 3 });
  const cut = FIRST_INJECTION_MS - random.between(50, 400);
  return {
    generated,
    schedule: buildSchedule([
      movePackageAt(CLUSTER_FORMED_BY_MS, 'first'),
      ...(chance(random, 0.5) ? [faultAt(cut, 'isolate first', FIRST_INJECTION_MS - cut + 20)] : []),
      faultAt(FIRST_INJECTION_MS, 'disk-lost second'),
      faultAt(FIRST_INJECTION_MS + 1, 'kill second', 1),
      ...(chance(random, 0.5) ? [faultAt(FIRST_INJECTION_MS + 30, 'split first,second|third', 3000)] : []),
    ]),
  };
}

/**
 * Partitions the cluster while a package is assigned to no node. The majority elects a new coordinator, which starts
 * the package. One voter of that majority then loses its disk, including its vote, and joins the old coordinator, which
 * is also asked to start the package.
 */
function diskLostInASplit(random: Random): GeneratedClusterAndSchedule {
  const packages = { ...TWO_PACKAGES, mail: { ...TWO_PACKAGES.mail, enabled: false } };
  const generated = buildClusterFromSpec('disk-lost-in-a-split', { nodes: 5, packages });
  const start = (at: number, node: string, to: string): Injection => ({
    at,
    do: 'ask',
    node,
    request: { ask: 'package-start', package: 'mail', to },
  });
  const lost = FIRST_INJECTION_MS + random.between(350, 500);
  const joins = lost + 250;
  return {
    generated,
    schedule: buildSchedule([
      faultAt(FIRST_INJECTION_MS, 'split first,second|third,fourth,fifth', joins - FIRST_INJECTION_MS),
      start(FIRST_INJECTION_MS + 330, 'third', 'third'),
      start(FIRST_INJECTION_MS + 345, 'fifth', 'fifth'),
      faultAt(lost, 'disk-lost fourth'),
      faultAt(lost, 'kill fourth', 1),
      faultAt(joins, 'split first,second,fourth|third,fifth', FAULT_DURATION_UNTIL_RECOVERY_MS),
      ...[380, 420, 460].map((after) => start(lost + after, 'first', 'second')),
    ]),
  };
}

/** Shuts a node down cleanly while it has addresses and settings that baton does not manage. */
function foreignAndStop(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('foreign-and-stop', { nodes: 2, arbiter: 'etcd', standby: true });
  const node = pick(random, generated.nodes);
  return {
    generated,
    schedule: buildSchedule(
      [
        faultAt(
          CLUSTER_FORMED_BY_MS,
          `add-address ${node}.${pick(random, ['eth0', 'eth1'])} 10.77.0.77/24`,
          FAULT_DURATION_UNTIL_RECOVERY_MS,
        ),
        ...(chance(random, 0.4) ? [faultAt(CLUSTER_FORMED_BY_MS + 200, `cut ${node}.eth0`, 400)] : []),
        faultAt(FIRST_INJECTION_MS + 1500, `stop ${node}`, FAULT_DURATION_UNTIL_RECOVERY_MS),
      ],
      { endsAt: FIRST_INJECTION_MS + 5000 },
    ),
  };
}

function macFollows(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('mac-follows', {
    nodes: 2,
    standby: true,
    packages: {},
    timing: { ...FAST_ELECTION_TIMING, poll: '100ms' },
    net: { mac: 'follow' },
    target: true,
  });
  const fault = `${pick(random, ['cut', 'drop in', 'drop both'])} alpha.eth0`;
  return {
    generated,
    schedule: buildSchedule([faultAt(FIRST_INJECTION_MS, fault, random.between(500, 3000))], {
      endsAt: FIRST_INJECTION_MS + 5000,
    }),
  };
}

/** Kills or restarts a daemon, which comes back before its lease expires. */
function restarts(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('restarts', { nodes: 3, packages: TWO_PACKAGES });
  const how = pick(random, ['first', 'second', 'third']);
  return {
    generated,
    schedule: buildSchedule([
      movePackageAt(CLUSTER_FORMED_BY_MS, how),
      chance(random, 0.5)
        ? faultAt(FIRST_INJECTION_MS, `restart ${how}`)
        : faultAt(FIRST_INJECTION_MS, `kill ${how}`, 1),
    ]),
  };
}

/**
 * Kills the daemon during an interface failover. The cable may be reconnected before the daemon restarts, and then only
 * the daemon's saved state shows that a failover was in progress.
 */
function killedDuringNicFailover(random: Random): GeneratedClusterAndSchedule {
  const generated = buildClusterFromSpec('killed-in-a-switch', { ...clusterSpecWithRoutes(2), nodes: 2 });
  const nth = 1 + Math.floor(random.between(0, 20));
  const backAfterMs = pick(random, [600, 600, 900, FAULT_DURATION_UNTIL_RECOVERY_MS]);
  return {
    generated,
    schedule: buildSchedule(
      [
        faultAt(FIRST_INJECTION_MS, `kill-at alpha ${nth}`),
        faultAt(FIRST_INJECTION_MS + 5, 'cut alpha.eth0', backAfterMs),
        faultAt(FIRST_INJECTION_MS + 700, 'start alpha'),
      ],
      { endsAt: FIRST_INJECTION_MS + 4000 },
    ),
  };
}

export const MAINTENANCE_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  'stop-in-the-gate': {
    tries: 'the active node freezes between the steps of updating its gate',
    draw: pauseDuringGateWrite,
  },
  leftover: { tries: 'a virtual IP is added by hand on the node that it has just left', draw: leftover },
  'moves-on-old-kernels': {
    tries: 'packages move in a cluster that has no gate to block announcements',
    draw: movesOnOldKernels,
  },
  'home-comes-and-goes': {
    tries: 'a package fails back automatically to a primary node that soon fails again',
    draw: primaryNodeFlaps,
  },
  'holder-dead': { tries: 'the active node fails and never returns', draw: holderDead },
  'ill-in-a-move': {
    tries: 'the source node or the destination node fails during a move',
    isLater: true,
    draw: nodeFailsDuringMove,
  },
  'move-to-a-full-disk': {
    tries: 'a package is moved to a node that has reported that it cannot write its state',
    isLater: true,
    draw: moveToAFullDisk,
  },
  replayed: { tries: 'frames are replayed or corrupted', draw: replayed },
  'lone-draft': { tries: 'one node restarts with an edited file that was never applied', draw: loneDraft },
  'other-file': { tries: 'only a node with a different configuration could complete a majority', draw: otherFile },
  'addresses-change': {
    tries: 'the active node returns with a configuration that has different addresses',
    draw: addressesChange,
  },
  'service-address-first': {
    tries: 'a virtual IP is the first address of an interface that also has addresses which baton does not manage',
    draw: serviceAddressFirst,
  },
  'stranger-answers': {
    tries: 'another host uses a virtual IP without ever announcing it',
    isLater: true,
    draw: silentConflictingHost,
  },
  'disk-lost': { tries: 'a voter returns without its stored state', draw: diskLost },
  'disk-lost-in-a-split': {
    tries: 'a voter forgets its vote, and then receives messages from the previous coordinator',
    draw: diskLostInASplit,
  },
  'foreign-and-stop': {
    tries: 'a node that has addresses which baton does not manage shuts down cleanly',
    draw: foreignAndStop,
  },
  'mac-follows': { tries: 'an interface failover moves the MAC address as well', draw: macFollows },
  restarts: { tries: 'a daemon restarts before its lease expires', draw: restarts },
  'killed-in-a-switch': {
    tries: 'a daemon is killed in the middle of an interface failover',
    draw: killedDuringNicFailover,
  },
};
