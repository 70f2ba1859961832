/** Keeps baton's drop-ins for the network managers up to date, and reports what a standby cannot carry without them. */

import type bunyan from 'bunyan';
import type { NodeNet } from '../base/cluster.js';
import { isDeepEqual } from '../base/equality.js';
import type { Ms } from '../base/time.js';
import type { CarrierDependence } from '../core/input.js';
import { keepBackupRoutesUsable, listDefaultRouteInterfaces } from '../host/network/carrier/backup-route.js';
import { updateCarrierDropIns } from '../host/network/carrier/drop-ins.js';
import type { ManagedInterface, NetworkdInterface } from '../host/network/carrier/managed-interface.js';
import { isDropInPending, listNetworkdInterfaces } from '../host/network/carrier/networkd.js';
import { listNetworkManagerInterfaces } from '../host/network/carrier/nmcli.js';

const CHECK_EVERY_MS: Ms = 10_000;
/** A manager that starts at the same time as batond has reported its interfaces after this many checks. */
const CHECKS_AFTER_START = 3;

/** `mayBeUnconfigured` is false once the host has had a default route, because baton then moves it to the standby. */
function dependenceOf(it: NetworkdInterface, mayBeUnconfigured: boolean): CarrierDependence[] {
  const lacksDefaultRoute = mayBeUnconfigured && it.hasIpv4Gateway && !it.hasCarrier;
  if (it.usesDhcp || !(lacksDefaultRoute || it.hasPolicyRules)) return [];
  if (it.ignoresCarrier && !isDropInPending(it)) return [];
  const lacks = lacksDefaultRoute ? 'default-route' : 'policy-rules';
  return [{ primary: it.nic, lacks, hasDropIn: it.ignoresCarrier }];
}

/** Calls `report` whenever the result changes. Returns a function that ends the watch. */
export function watchNetworkManagers(
  nets: readonly NodeNet[],
  log: () => bunyan,
  report: (dependences: CarrierDependence[]) => void,
): () => void {
  const primaries = [...new Set(nets.flatMap(({ primary, standby }) => (standby.length > 0 ? primary : [])))];
  let reported: CarrierDependence[] | undefined;
  let mayBeUnconfigured = true;
  let timer: NodeJS.Timeout | undefined;
  let isEnded = false;

  /** Returns whether a manager has reported each primary. */
  const updateDropIns = async (): Promise<boolean> => {
    const managed: ManagedInterface[] =
      primaries.length === 0 ? [] : [...listNetworkdInterfaces(), ...(await listNetworkManagerInterfaces())];
    if (isEnded) return true;
    try {
      for (const { path, change } of await updateCarrierDropIns(primaries, managed)) {
        log().info(`batond ${change} ${path}, which keeps a primary interface configured without a carrier`);
      }
      keepBackupRoutesUsable(nets);
    } catch (error) {
      log().warn(`batond cannot update its drop-in for a network manager: ${(error as Error).message}`);
    }
    return primaries.every((nic) => managed.some((it) => it.nic === nic));
  };

  const check = async (updatesLeft: number): Promise<void> => {
    const isSettled = updatesLeft === 0 || (await updateDropIns());
    if (isEnded) return;
    mayBeUnconfigured &&= listDefaultRouteInterfaces().length === 0;
    const ofPrimaries = listNetworkdInterfaces().filter(({ nic }) => primaries.includes(nic));
    const dependences = ofPrimaries.flatMap((it) => dependenceOf(it, mayBeUnconfigured));
    if (!isDeepEqual(dependences, reported)) report((reported = dependences));
    if (isSettled && dependences.length === 0) return;
    timer = setTimeout(() => void check(isSettled ? 0 : updatesLeft - 1), CHECK_EVERY_MS).unref();
  };
  void check(1 + CHECKS_AFTER_START);
  return () => {
    isEnded = true;
    clearTimeout(timer);
  };
}
