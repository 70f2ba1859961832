/**
 * Plans the cutover of this node from keepalived to baton. batond leaves the addresses that keepalived serves alone until
 * they get a lifetime, and then adopts them in place (core/takeover/floating/first-claim.ts).
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { isMacvlanName } from '../../base/macvlan.js';
import { routeOfResource } from '../../config/host-commands.js';
import type { NodeStatus } from '../../core/status.js';
import { findFloatingAddress, floatingAddressesOfPackage } from '../../core/takeover/floating/floating-address.js';
import { type HostAddress, type HostNic, listHostNics } from '../../host/host.js';
import { formatHostAddress } from '../../host/network/address-removal.js';
import { RELEASED_LIFETIME_S, virtualIpsAddedOutsideBaton } from '../../host/network/inherited-addresses.js';
import { CommandFailure } from '../command.js';
import { whileBridged } from './address-bridge.js';
import { giveAddressesToKeepalived, stopBatond } from './back.js';
import {
  ask,
  type CutoverContext,
  type CutoverPlan,
  type CutoverStep,
  electionMs,
  otherNodes,
  readStatus,
  releaseHandBackLocks,
} from './context.js';
import { inspectKeepalived, killKeepalived, retireKeepalived, startKeepalived } from './keepalived.js';
import { readyLock, readyPackages } from './locks.js';
import { adoptRoute } from './routes.js';
import { hasSystemd, run, succeeds, waitUntilClear } from './system.js';

/** How long a node that serves every virtual IP waits for the others, which should have been cut over before it. */
const STANDBY_WAIT_MS = 10_000;
/** The time in which the other masters see the lock, and in which clients act on an announcement. */
const SETTLE_MS = 1200;

interface LiveAddress {
  address: HostAddress;
  package: string;
  /** The interface that has the address, and the one that baton uses. They differ with keepalived's `use_vmac`. */
  on: HostNic;
  nic: HostNic;
}

/** Returns the virtual IPs that keepalived serves here. Throws `CommandFailure` if baton cannot adopt them. */
function findLiveAddresses({ cluster, self }: CutoverContext, host: readonly HostNic[]): LiveAddress[] {
  const live = virtualIpsAddedOutsideBaton({ cluster, self }, host).map(
    ({ nic: on, address, floating }): LiveAddress => {
      const primary = self.nets.find(({ net }) => net === floating.net)?.primary;
      const nic = host.find((one) => one.nic === primary);
      if (nic === undefined || (on !== nic && (on.below !== primary || on.kind !== 'macvlan'))) {
        throw new CommandFailure(
          `${address.address} is on ${on.nic}, which is not the primary interface of network ${floating.net} on ${self.name}. Correct the configuration file.`,
        );
      }
      return { address, package: floating.package, on, nic };
    },
  );
  for (const name of new Set(live.map((one) => one.package))) {
    if (!cluster.packages.find((pkg) => pkg.name === name)!.nodes.includes(self.name)) {
      throw new CommandFailure(`this node serves ${name}, but is not one of its nodes in the configuration file.`);
    }
  }
  for (const { on, nic } of live) {
    const extra = on.addresses.find((one) => !one.linkLocal && !findFloatingAddress(cluster, one.address));
    if (on !== nic && extra) {
      throw new CommandFailure(`keepalived also serves ${extra.address} on ${on.nic}. Add that address to a package.`);
    }
  }
  return live;
}

/** Returns why the cluster cannot take over this node's packages yet, or null. */
function whyClusterIsNotReady(status: NodeStatus | null, mine: readonly string[]): string | null {
  if (status === null) return 'batond is not answering';
  const offline = status.peers.filter(({ health }) => health !== 'alive').map(({ node }) => node);
  if (offline.length > 0) return `batond is not online on ${offline.join(', ')}. Run "baton cutover" there first.`;
  if (status.maintenance) return 'the cluster is in maintenance mode. To end it, run: baton cluster run';
  if (status.membership?.quorum !== true) return 'the cluster has no quorum';
  for (const { name, checks, enabled, isStopped } of status.packages.filter((pkg) => mine.includes(pkg.name))) {
    const check = checks?.[status.node];
    if (!enabled || isStopped) return `package ${name} is stopped or disabled`;
    if (check && check.passes !== true) {
      return `the health check ${check.fails ?? 'result'} of ${name} does not pass here`;
    }
  }
  return null;
}

/** Returns the packages that keepalived may still be serving on another node which is not ready to cut over. */
function packagesOfOtherMasters({ packages, locks = [] }: NodeStatus, mine: readonly string[]): string[] {
  const ready = locks.flatMap(readyPackages);
  return packages
    .filter(
      ({ state, enabled, isStopped, addresses }) =>
        state !== 'running' && enabled && !isStopped && addresses.length > 0,
    )
    .map(({ name }) => name)
    .filter((name) => !mine.includes(name) && !ready.includes(name));
}

/** Gives the addresses a lifetime on baton's interface, which lets batond adopt them. */
async function releaseAddresses(live: readonly LiveAddress[]): Promise<void> {
  const lifetime = ['valid_lft', String(RELEASED_LIFETIME_S), 'preferred_lft', String(RELEASED_LIFETIME_S)];
  for (const { address, nic } of live) {
    const flags = address.family === 6 ? ['nodad'] : [];
    // The lifetime would also apply to the route that all link-local addresses share.
    if (address.linkLocal) flags.push('noprefixroute');
    await run('ip', 'address', 'replace', formatHostAddress(address), 'dev', nic.nic, ...lifetime, ...flags);
  }
}

/** Deletes the macvlans of keepalived's `use_vmac`, which have a VRRP MAC address (RFC 5798 section 7.3). */
async function deleteVrrpInterfaces({ self }: CutoverContext): Promise<void> {
  for (const { nic, kind, mac, below } of await listHostNics()) {
    const isOurs = self.nets.some(({ primary }) => primary === below);
    if (kind === 'macvlan' && isOurs && mac.startsWith('00:00:5e:00:0') && !isMacvlanName(nic)) {
      await run('ip', 'link', 'delete', nic);
    }
  }
}

async function adoptPackages(context: CutoverContext, live: readonly LiveAddress[]): Promise<void> {
  const { cluster, self, log } = context;
  const mine = cluster.packages.filter(({ name }) => live.some((one) => one.package === name));
  const routes = mine.flatMap(({ resources }) => resources.flatMap((it) => routeOfResource(it) ?? []));
  const adopt = async (): Promise<void> => {
    for (const route of routes) await adoptRoute(route);
    await releaseAddresses(live);
    for (const name of new Set(live.map((one) => one.package))) {
      const placed = async (): Promise<NodeStatus['packages'][number] | undefined> =>
        (await readStatus(context))?.packages.find((pkg) => pkg.name === name);
      if ((await placed())?.node !== self.name) {
        await ask(context, { ask: 'package-move', package: name, to: self.name });
      }
      const obstacle = async (): Promise<string | null> =>
        (await placed())?.state === 'running'
          ? null
          : `${name} has not started. For the reason, run: baton why ${name}`;
      await waitUntilClear(obstacle, { withinMs: context.timeoutMs, log });
    }
  };
  const onMacvlans = live.filter(({ on, nic }) => on !== nic);
  if (onMacvlans.length === 0) return deleteVrrpInterfaces(context).then(adopt);
  const bridged = onMacvlans.map(({ address, nic }) => ({ address: address.address, nic }));
  await whileBridged(bridged, async (announce) => {
    for (let round = 0; round < 3; round++) {
      announce();
      await sleep(SETTLE_MS / 2);
    }
    for (const name of new Set(onMacvlans.map(({ on }) => on.nic))) await run('ip', 'link', 'delete', name);
    announce();
    await deleteVrrpInterfaces(context);
    await adopt();
  });
}

export async function planCutover(context: CutoverContext): Promise<CutoverPlan> {
  const { cluster, self, signal, log, timeoutMs } = context;
  const [host, keepalived, before] = await Promise.all([listHostNics(), inspectKeepalived(), readStatus(context)]);
  const live = findLiveAddresses(context, host);
  const mine = [...new Set(live.map((one) => one.package))];
  const shown = live.map(({ address }) => address.address).join(', ');
  const others = otherNodes(context).join(', ');
  if (before === null && !hasSystemd()) {
    throw new CommandFailure(
      'systemd is not running. Start batond yourself, which changes nothing yet, and repeat this command.',
    );
  }
  if (
    before === null &&
    live.length > 0 &&
    !keepalived.isRunning &&
    live.some(({ address }) => address.validS === undefined)
  ) {
    throw new CommandFailure(
      `this host has ${shown}, but keepalived is not running. Start keepalived, or remove the address from the host's network configuration.`,
    );
  }
  const wasEnabled = hasSystemd() && (await succeeds('systemctl', 'is-enabled', 'batond.service'));
  const hasOtherMasters = cluster.packages.some(
    ({ name }) => !mine.includes(name) && floatingAddressesOfPackage(cluster, name).length > 0,
  );
  const done = { started: false, killed: false, locked: false };
  const unlock = async (): Promise<void> => {
    if (done.locked) await ask(context, { ask: 'node-unlock', node: self.name });
    done.locked = false;
  };
  const steps: CutoverStep[] = [];
  const addStep = (text: string, perform: () => Promise<void>): void => void steps.push({ text, perform });

  if (before === null) {
    addStep(`Start batond, which leaves the virtual IPs alone while keepalived serves them.`, async () => {
      done.started = true;
      await run('systemctl', 'start', 'batond.service');
      await waitUntilClear(async () => ((await readStatus(context)) ? null : 'batond is not answering'), {
        withinMs: 10_000,
      });
      // A hand-back has locked this node. Without a quorum the lock stays until the master is cut over.
      if (live.length === 0) await releaseHandBackLocks(context).catch(() => undefined);
    });
  }
  if (live.length > 0) {
    addStep(
      `Check that batond is online on ${others || 'this node'}, and that this node may run ${mine.join(', ')}.`,
      async () => {
        const wait = {
          withinMs: hasOtherMasters ? timeoutMs : Math.min(timeoutMs, STANDBY_WAIT_MS + electionMs(context)),
          signal,
          log,
        };
        await waitUntilClear(async () => whyClusterIsNotReady(await readStatus(context), mine), wait);
        await releaseHandBackLocks(context);
        for (const name of mine) {
          await ask(context, { ask: 'package-move', package: name, to: self.name, dryRun: true });
        }
      },
    );
  }
  if (live.length > 0 && hasOtherMasters && keepalived.isRunning) {
    addStep('Wait until the nodes on which keepalived serves the other virtual IPs are ready too.', async () => {
      const current = await readStatus(context);
      if (current === null) throw new CommandFailure('batond is not answering');
      await ask(context, readyLock(current, mine, timeoutMs + 10_000));
      done.locked = true;
      const obstacle = async (): Promise<string | null> => {
        const status = await readStatus(context);
        const waiting = status === null ? [] : packagesOfOtherMasters(status, mine);
        if (waiting.length === 0) return whyClusterIsNotReady(status, mine);
        return `keepalived on another node serves ${waiting.join(', ')}. Run "baton cutover" there while this command waits.`;
      };
      await waitUntilClear(obstacle, { withinMs: timeoutMs, signal, log });
    });
  }
  if (keepalived.isRunning) {
    addStep('Kill keepalived, so that it removes no address and runs no notify script.', async () => {
      const now = findLiveAddresses(context, await listHostNics()).map(({ address }) => address.address);
      if (now.join(', ') !== shown) throw new CommandFailure('keepalived has moved an address in the meantime');
      done.killed = true;
      await killKeepalived(keepalived);
      if (done.locked) await sleep(SETTLE_MS).then(unlock);
      if (live.length === 0) await deleteVrrpInterfaces(context);
    });
  }
  if (live.length > 0) addStep(`Let batond adopt ${shown} in place.`, () => adoptPackages(context, live));
  if (keepalived.isRunning || keepalived.isEnabled) {
    const text = keepalived.managesIpvs
      ? 'Restart keepalived with --check, so that it only manages IPVS.'
      : 'Disable keepalived.';
    if (keepalived.hasUnit) addStep(text, () => retireKeepalived(keepalived));
    else addStep("Delete keepalived's firewall rules.", () => retireKeepalived(keepalived));
  }
  if (hasSystemd() && !wasEnabled) {
    addStep(
      'Enable batond, so that it starts at boot.',
      async () => void (await run('systemctl', 'enable', 'batond.service')),
    );
  }

  const recover = async (): Promise<string> => {
    await unlock().catch(() => undefined);
    const status = await readStatus(context);
    const isAdopted = status?.packages.some(({ node, state }) => node === self.name && state === 'running');
    if (isAdopted) return 'baton is serving on this node. Repeat this command to finish the cutover.';
    if (done.killed && !keepalived.hasUnit) {
      return 'keepalived is not running, and no address was removed. Repeat this command, or start keepalived.';
    }
    if (!done.started && !done.killed) return 'Nothing was changed.';
    const stop = (): Promise<void> => stopBatond(context, false);
    const bridged = live.map(({ address, nic }) => ({ address: address.address, nic }));
    if (done.killed && live.length > 0) await giveAddressesToKeepalived(context, bridged, stop);
    else await stop().then(() => (done.killed ? startKeepalived() : undefined));
    return 'batond is stopped again, and keepalived is in charge of this node as before.';
  };
  const role =
    live.length > 0
      ? `keepalived serves ${shown} on ${self.name}.`
      : `keepalived serves no virtual IP on ${self.name}.`;
  const ipvsAdvice =
    keepalived.isRunning && keepalived.managesIpvs && !keepalived.hasUnit
      ? 'Start keepalived with --check now, because nothing else checks the real servers of IPVS. '
      : '';
  return {
    summary: steps.length === 0 ? `keepalived is not running on ${self.name}, so there is nothing to take over.` : role,
    steps,
    recover,
    next:
      ipvsAdvice +
      (live.length > 0
        ? `baton is serving ${shown}. To check the cluster, run "baton status". To return to keepalived, run "baton cutover --back".`
        : `Next, run "baton cutover" on ${others || 'each other node'} if keepalived is still running there. Nothing fails over until its master is cut over, which must be last.`),
  };
}
