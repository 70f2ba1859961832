/** Planted bugs in how addresses move: interface failover, owned resources, MAC addresses and restarts. */

import type { Mutant } from './mutant.js';

export const TAKEOVER_MUTANTS: readonly Mutant[] = [
  {
    name: 'switch-to-dead-standby',
    plants: 'addresses fail over to a standby interface that is no healthier than the current interface',
    edits: [
      {
        file: 'src/core/takeover/switch/nic-selection.ts',
        find: "  if (verdict.health === 'down') return false;\n",
        replace: '',
      },
    ],
    caughtBy: ['L2', 'L6', 'S10'],
    aim: 'standby-then-primary',
    seed: 1,
  },
  {
    name: 'ifup-obstructed',
    plants: 'addresses that ifdown has removed are restored while the link is down, so ifup fails',
    edits: [
      {
        file: 'src/core/takeover/switch/host-scripts.ts',
        find: 'now < (hostScriptsWaitUntil(net) ?? now)',
        replace: 'false',
      },
      {
        file: 'src/core/takeover/switch/host-scripts.ts',
        find: 'DURATION_MS: Ms = 10_000',
        replace: 'DURATION_MS: Ms = -1',
      },
    ],
    caughtBy: ['L3'],
    aim: 'network-restart',
    seed: 2,
  },
  {
    name: 'routes-in-wrong-order',
    plants: 'routes through a gateway are added before the routes that lead to that gateway',
    edits: [
      {
        file: 'src/core/takeover/switch/plan-routes.ts',
        find: '.sort((a, b) => place(a) - place(b)).flat();',
        replace: '.sort((a, b) => place(b) - place(a)).flat();',
      },
    ],
    caughtBy: ['S7', 'L2', 'S3', 'L3'],
    aim: 'cut-primary',
    seed: 1,
  },
  {
    name: 'ipv6-leftovers',
    plants: 'IPv6 routes stay on the old interface after an interface failover',
    edits: [
      {
        file: 'src/core/takeover/switch/plan-routes.ts',
        find: '    for (const route of toDelete.reverse()) {\n      plan.push(\n',
        replace: '    for (const route of toDelete.slice(0, 0)) {\n      plan.push(\n',
      },
    ],
    caughtBy: ['S7'],
    aim: 'cut-primary',
    seed: 1,
  },
  {
    name: 'address-on-both',
    plants: 'addresses stay on the old interface after an interface failover',
    edits: [
      {
        file: 'src/core/takeover/switch/plan.ts',
        find: '    for (const address of noPrefixRouteFirst(toRemove)) {',
        replace: '    for (const address of noPrefixRouteFirst(toRemove.slice(0, 0))) {',
      },
    ],
    caughtBy: ['S3', 'S7'],
    aim: 'cut-primary',
    seed: 1,
  },
  {
    name: 'ledger-ignored',
    plants: 'baton treats addresses that others added to an interface as its own',
    edits: [
      {
        file: 'src/core/takeover/daemon-run/stopping.ts',
        find: '  const { addresses, neighbours, groups } = state.ownedResources;\n  const homes = primaryNicNames(env.self);',
        replace:
          '  const { neighbours, groups } = state.ownedResources;\n  const addresses = Object.values(env.host).flatMap(({ nic, addresses: there }) => there.map((address) => ({ nic, address })));\n  const homes: string[] = [];',
      },
    ],
    caughtBy: ['S6', 'S3', 'S7'],
    aim: 'foreign-and-stop',
    seed: 2,
  },
  {
    name: 'settings-not-put-back',
    plants: 'a clean shutdown does not restore the original sysctls of the interfaces',
    edits: [
      {
        file: 'src/core/takeover/daemon-run/stopping.ts',
        find: '...settings.map((x) => sysctlStep(x, x.original)),',
        replace: '...settings.slice(0, 0).map((x) => sysctlStep(x, x.original)),',
      },
    ],
    caughtBy: ['S6'],
    aim: 'foreign-and-stop',
    seed: 2,
  },
  {
    name: 'mac-at-two-ports',
    plants: 'an interface keeps its MAC address after passing it to a standby interface',
    edits: [
      {
        file: 'src/core/takeover/switch/mac-follow.ts',
        find: '  return observed.mac === mac ? holders : [...holders, { nic: to, from: observed.mac, to: mac }];',
        replace: '  return observed.mac === mac ? holders.slice(0, 0) : [{ nic: to, from: observed.mac, to: mac }];',
      },
    ],
    caughtBy: ['S8'],
    aim: 'mac-follows',
    seed: 1,
  },
  {
    name: 'restart-not-adopted',
    plants: 'a restarted daemon immediately removes the addresses that the previous run added',
    edits: [
      {
        file: 'src/core/takeover/floating/floating.ts',
        find: '  floating.adopting = [...left];',
        replace: '  floating.adopting = [...left].slice(0, 0);',
      },
    ],
    caughtBy: ['S13'],
    aim: 'restarts',
    seed: 1,
  },
  {
    name: 'switch-forgotten',
    plants: 'a restarted daemon forgets an interface failover that was interrupted',
    edits: [
      {
        file: 'src/core/takeover/switch/adoption.ts',
        find: '  net.progress.unfinished = known?.plan ? (known.plan.to in env.host ? known.plan.to : known.plan.from) : null;',
        replace: "  net.progress.unfinished = known?.plan?.to === '' ? '' : null;",
      },
    ],
    caughtBy: ['S7'],
    aim: 'killed-in-a-switch',
    seed: 1,
  },
  {
    name: 'switch-takes-a-nap',
    plants: 'failover from an interface without carrier is delayed by the startup grace period',
    edits: [
      {
        file: 'src/core/takeover/switch/nic-selection.ts',
        find: '  return net.evaluation.wasUp || state.run?.nets[net.net] ? 0 : state.startedAt + startupGraceMs(env);',
        replace: '  return state.startedAt + 20 * startupGraceMs(env) * Number(net.evaluation.wasUp);',
      },
    ],
    caughtBy: ['L2', 'L6'],
    aim: 'cut-primary',
    seed: 1,
  },
  {
    name: 'former-address-stays',
    plants: 'a virtual IP that was removed from the configuration stays on its interface',
    edits: [
      {
        file: 'src/core/takeover/floating/former-config.ts',
        find: '      .filter((address) => isFormerFloatingAddress(context, address, addressIdOn(env, nic, address.local)))\n',
        replace: '      .filter(() => false)\n',
      },
    ],
    caughtBy: ['S1'],
    aim: 'addresses-change',
    seed: 6,
  },
  {
    name: 'secondaries-taken-along',
    plants: "removing a virtual IP also removes the host's own address",
    edits: [
      {
        file: 'src/core/takeover/nic-config/dependent-addresses.ts',
        find: '  if (!secondariesOn(observed).some((other) => isSecondaryOf(other, address))) return;\n',
        replace: '  if (secondariesOn(observed).some((other) => isSecondaryOf(other, address))) return;\n',
      },
    ],
    caughtBy: ['S6', 'S3'],
    aim: 'service-address-first',
    seed: 1,
  },
  {
    name: 'link-loss-forgotten',
    plants: 'what the kernel removed when an interface was set down is not restored',
    edits: [
      {
        file: 'src/core/takeover/switch/link-loss.ts',
        find: '  if (lost === null) return false;',
        replace: '  if (lost === null || context.now > 0) return false;',
      },
    ],
    caughtBy: ['S7', 'L3'],
    aim: 'set-down-and-up',
    seed: 1,
  },
  {
    name: 'standby-routes-superseded',
    plants: 'after a link loss, the routes on the standby interface count as replacements of the recorded ones',
    edits: [
      {
        file: 'src/core/takeover/switch/link-loss.ts',
        find: 'active.routes.map((route) => routeOnNic(originalRoute(route), active.nic, primary))',
        replace: 'active.routes',
      },
    ],
    caughtBy: ['S7'],
    aim: 'both-links-return',
    seed: 2,
  },
  {
    name: 'late-routes-left',
    plants:
      'routes added to the primary interface while a standby is active are not moved, and are lost with its address',
    edits: [
      {
        file: 'src/core/takeover/switch/late-config.ts',
        find: '  if (primary === undefined || net.active === own.primary) return [];',
        replace: '  if (primary === undefined || net.active !== "") return [];',
      },
    ],
    caughtBy: ['S7', 'L3'],
    aim: 'boots-in-any-order',
    seed: 11,
  },
  {
    name: 'conflicts-not-probed',
    plants: 'the active node detects an address conflict only if the other host announces the address',
    edits: [
      {
        file: 'src/core/takeover/announce/conflict-probe.ts',
        find: '    if (known !== undefined) sendConflictProbe(',
        replace: '    if (known === null) sendConflictProbe(',
      },
    ],
    caughtBy: ['S9'],
    aim: 'stranger-answers',
    seed: 2,
  },
];
