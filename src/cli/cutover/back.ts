/**
 * Plans the return of this node from baton to keepalived. batond exits as for a restart, which removes no
 * address, and node locks keep the other nodes from taking the addresses.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { isMacvlanName } from '../../base/macvlan.js';
import type { NodeStatus } from '../../core/status.js';
import { floatingAddresses } from '../../core/takeover/floating/floating-address.js';
import { addressIdOn } from '../../core/takeover/floating/floating-interfaces.js';
import { whileHandingBack } from '../../daemon/hooks/keepalived-handover.js';
import { type HostNic, listHostNics } from '../../host/host.js';
import { keepalivedConfigHas, longestTimeToMasterMs } from '../../host/keepalived-processes.js';
import { formatHostAddress } from '../../host/network/address-removal.js';
import { readGatedAddresses, removeGateTables } from '../../host/network/host-gate.js';
import { isAddedOutsideBaton, RELEASED_LIFETIME_S, findHostVirtualIp } from '../../host/network/inherited-addresses.js';
import { CommandFailure } from '../command.js';
import { type BridgedAddress, whileBridged } from './address-bridge.js';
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
import { handBackLock } from './locks.js';
import { startKeepalivedQuietly } from './quiet-start.js';
import { deleteAddress, run, succeeds, waitUntilClear, writeDropIn } from './system.js';

/** The time that keepalived gets to start and run its scripts, in addition to its own wait for a master. */
const START_WAIT_MS = 26_000;
const ANNOUNCE_EVERY_MS = 600;
const KEEP_ADDRESSES_FILE = '/run/systemd/system/batond.service.d/baton-keep-addresses.conf';

/** Returns the virtual IPs that batond has added on this host. */
function batonAddresses(context: CutoverContext, host: readonly HostNic[]): BridgedAddress[] {
  return host.flatMap((on) => {
    const nic = isMacvlanName(on.nic) ? host.find((one) => one.nic === on.below)! : on;
    return on.addresses
      .filter((one) => !on.silent && findHostVirtualIp(context, on, one) && !isAddedOutsideBaton(one))
      .map((one) => ({ address: one.address, nic }));
  });
}

/**
 * Runs `stop`, which ends batond. It then starts keepalived, and keeps the addresses answering until keepalived has added them. If it does
 * not, it is stopped again, the addresses are put back, and `CommandFailure` is thrown.
 */
export async function giveAddressesToKeepalived(
  context: CutoverContext,
  addresses: readonly BridgedAddress[],
  stop: () => Promise<void>,
): Promise<void> {
  const ids = addresses.map(({ nic, address }) => addressIdOn(context, nic.nic, address));
  const places = (host: readonly HostNic[]): { id: string; nic: string; address: HostNic['addresses'][number] }[] =>
    host.flatMap((on) =>
      on.addresses
        .map((address) => ({ id: findHostVirtualIp(context, on, address)?.id ?? '', nic: on.nic, address }))
        .filter(({ id }) => !on.silent && ids.includes(id)),
    );
  await whileBridged(addresses, async (announce) => {
    await stop();
    const host = await listHostNics();
    const macvlans = host.filter(({ nic }) => isMacvlanName(nic));
    for (let round = 0; round < (macvlans.length > 0 ? 3 : 0); round++) {
      announce();
      await sleep(ANNOUNCE_EVERY_MS);
    }
    const before = places(host);
    try {
      // keepalived would take an address that is already there for its own, and leave its lifetime in place.
      for (const { nic, address } of before) await deleteAddress(nic, address);
      for (const { nic } of macvlans) await run('ip', 'link', 'delete', nic);
      const obstacle = async (): Promise<string | null> => {
        const added = places(await listHostNics()).map(({ id }) => id);
        const missing = ids.find((id) => !added.includes(id));
        return missing ? `keepalived has not added ${missing}` : null;
      };
      const { config } = await inspectKeepalived();
      const withinMs = Math.min(context.timeoutMs, START_WAIT_MS + longestTimeToMasterMs(config));
      const untilMaster = (): Promise<void> => waitUntilClear(obstacle, { withinMs, log: context.log });
      // If a package is not active here, keepalived may really promote it, and must then run its scripts.
      const servesAll = floatingAddresses(context.cluster).every(({ id }) => ids.includes(id));
      await (servesAll ? startKeepalivedQuietly(untilMaster) : startKeepalived().then(untilMaster));
    } catch (error) {
      const keepalived = await inspectKeepalived();
      await killKeepalived(keepalived);
      await retireKeepalived(keepalived);
      const lifetime = ['valid_lft', String(RELEASED_LIFETIME_S), 'preferred_lft', String(RELEASED_LIFETIME_S)];
      for (const { address, nic } of addresses) {
        const prefix = formatHostAddress(
          before.find((one) => one.address.address === address)?.address ?? hostOnly(address),
        );
        await run(
          'ip',
          'address',
          'replace',
          prefix,
          'dev',
          nic.nic,
          ...lifetime,
          ...(address.includes(':') ? ['nodad'] : []),
        );
      }
      throw error;
    }
  });
}

function hostOnly(address: string): HostNic['addresses'][number] {
  const family = address.includes(':') ? 6 : 4;
  return { family, address, prefixLength: family === 6 ? 128 : 32, linkLocal: false };
}

/** Throws if baton serves a package on another node, because keepalived would take its addresses too. */
function refuseWhileServedElsewhere(status: NodeStatus, hasAddresses: boolean): void {
  const isOnline = (node: string | null): boolean =>
    status.peers.some((peer) => peer.node === node && (peer.health === 'alive' || peer.health === 'suspect'));
  const elsewhere = status.packages.filter(
    ({ state, node, addresses }) => state === 'running' && isOnline(node) && addresses.length > 0,
  );
  const [first] = elsewhere;
  if (first === undefined) return;
  const moves = elsewhere.map(({ name }) => `baton package move ${name} --to ${status.node}`).join('; ');
  const advice = hasAddresses
    ? `Move all packages to one node first: ${moves}`
    : `Run "baton cutover --back" on ${first.node} first.`;
  throw new CommandFailure(
    `${first.name} is running on ${first.node}, and keepalived would take its virtual IPs here as well. ${advice}`,
  );
}

/** Stops batond and deletes the gate. With `keepsAddresses`, batond exits as for a restart, which leaves everything in place. */
export async function stopBatond(context: CutoverContext, keepsAddresses: boolean): Promise<void> {
  const pid = await run('systemctl', 'show', '--value', '--property=MainPID', 'batond.service');
  if (pid === '0' && (await readStatus(context)) !== null) {
    throw new CommandFailure('batond was not started by systemd. Stop it yourself, and repeat this command.');
  }
  try {
    if (keepsAddresses) await writeDropIn(KEEP_ADDRESSES_FILE, 'KillSignal=SIGHUP');
    await whileHandingBack(context.runDir, () => run('systemctl', 'stop', 'batond.service'));
    const outcome = await removeGateTables();
    if (!outcome.ok) {
      throw new CommandFailure(`the gate cannot be deleted: ${'text' in outcome ? outcome.text : outcome.why}`);
    }
  } finally {
    await writeDropIn(KEEP_ADDRESSES_FILE, null);
  }
}

export async function planHandBack(context: CutoverContext): Promise<CutoverPlan> {
  const { self, log } = context;
  const [host, keepalived, status] = await Promise.all([listHostNics(), inspectKeepalived(), readStatus(context)]);
  if (!keepalived.hasUnit) {
    throw new CommandFailure(
      'systemd has no keepalived.service on this host. Install keepalived, or see docs/deploying/migrating.md#going-back for the manual steps.',
    );
  }
  if (keepalivedConfigHas(keepalived.config, 'vrrp_instance') !== true) {
    throw new CommandFailure(
      `${keepalived.config} has no vrrp_instance. Restore the file that keepalived used before the cutover.`,
    );
  }
  const mine = batonAddresses(context, host);
  const shown = mine.map(({ address }) => address).join(', ');
  if (status !== null) refuseWhileServedElsewhere(status, mine.length > 0);
  const isEnabled = await succeeds('systemctl', 'is-enabled', 'batond.service');
  const hasGate = (await readGatedAddresses()).length > 0;
  const done = { entered: false, stopped: false };
  const steps: CutoverStep[] = [];
  const addStep = (text: string, perform: () => Promise<void>): void => void steps.push({ text, perform });
  const stop = async (): Promise<void> => {
    done.stopped = true;
    await stopBatond(context, mine.length > 0);
  };

  if (mine.length > 0 && status !== null && status.peers.length > 0) {
    addStep('Lock the other nodes, so that they do not take the virtual IPs when batond stops here.', async () => {
      done.entered = true;
      const isLocked = (node: string): boolean =>
        status.locks?.some(({ what, name }) => what === 'node' && name === node) === true;
      for (const node of otherNodes(context).filter((name) => !isLocked(name))) await ask(context, handBackLock(node));
    });
  }
  if (mine.length > 0) {
    addStep(`Stop batond, delete the gate, start keepalived, and answer for ${shown} until keepalived is master.`, () =>
      giveAddressesToKeepalived(context, mine, stop),
    );
  } else {
    if (status !== null || hasGate) addStep('Stop batond, and delete the gate.', stop);
    if (!keepalived.isRunning || !keepalived.isEnabled) {
      addStep('Start and enable keepalived.', () => startKeepalived());
    }
  }
  if (isEnabled) {
    addStep('Disable batond and its gate, so that they do not start at boot.', async () => {
      done.entered = done.stopped = false;
      await run('systemctl', 'disable', 'batond.service');
      await succeeds('systemctl', 'stop', 'baton-gate.service');
    });
  }

  const recover = async (): Promise<string> => {
    if (status === null || !(done.entered || done.stopped)) return 'Correct the problem, and repeat this command.';
    if ((await readStatus(context)) === null) await run('systemctl', 'start', 'batond.service');
    const obstacle = async (): Promise<string | null> =>
      (await readStatus(context))?.membership?.quorum ? null : 'the cluster has no quorum';
    await waitUntilClear(obstacle, { withinMs: 30_000 + electionMs(context), log });
    if (done.entered) await releaseHandBackLocks(context);
    return 'batond is in charge of this node as before.';
  };
  const others = otherNodes(context).join(', ');
  const role =
    mine.length > 0 ? `baton serves ${shown} on ${self.name}.` : `baton serves no virtual IP on ${self.name}.`;
  return {
    summary: steps.length === 0 ? `${self.name} has already been handed back to keepalived.` : role,
    steps,
    recover,
    next:
      mine.length > 0 && others !== ''
        ? `keepalived is serving ${shown}, but has no standby yet. Now run "baton cutover --back" on ${others}.`
        : 'keepalived is in charge of this node.',
  };
}
