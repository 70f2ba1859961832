/**
 * After a move that failed the cluster finds a package a node by itself, and the verdict of a drill waits to say which. But no node
 * takes a package whose failover is manual, or which a program has disabled by exit code 1. The drill has brought that about, so it
 * starts the package where it ran well a moment ago.
 */
import type { PlacementCause } from '../cause.js';
import type { Ms } from '../input.js';
import type { PackageStatus } from '../status.js';
import { packageIn } from './hindrance.js';
import type { Site } from './site.js';

/** So much longer than promised a package is waited for. */
const RECOVERY_MS: Ms = 10_000;
const LOOK_EACH_MS: Ms = 100;
/** The first start may be asked for while the cluster still looks for a coordinator. */
const STARTS_MAX = 2;
const ON_PURPOSE: readonly string[] = ['package-halted', 'cluster-halted', 'locked', 'kept'] satisfies PlacementCause[];

/** It is served, or an operator does not want that. */
const isSettled = (one: PackageStatus): boolean =>
  one.state === 'running' || (one.reasons ?? []).some(({ cause }) => ON_PURPOSE.includes(cause));

const hasDisabledItself = ({ state, enabled }: PackageStatus): boolean => state === 'failed' && !enabled;

/** `nodes`: where to start it, the better one first. Returns what was done; null: nothing. */
export async function seeServed(
  site: Site,
  name: string,
  nodes: readonly string[],
  withinMs: Ms,
): Promise<string | null> {
  const isManual = site.cluster.packages.some((it) => it.name === name && it.failover === 'manual');
  const isStranded = (one: PackageStatus): boolean =>
    hasDisabledItself(one) || (isManual && (one.state === 'failed' || one.state === 'halted'));
  let one = await waitFor(site, name, withinMs + RECOVERY_MS, (it) => isSettled(it) || isStranded(it));
  let done: string | null = null;
  for (let starts = 0; starts < STARTS_MAX && one !== undefined && !isSettled(one); starts++) {
    done = await revive(site, one, nodes);
    one = await waitFor(site, name, RECOVERY_MS, isSettled);
  }
  return done;
}

/** The package as it was seen last. Undefined: the cluster file has lost it. */
async function waitFor(
  site: Site,
  name: string,
  ms: Ms,
  isSo: (one: PackageStatus) => boolean,
): Promise<PackageStatus | undefined> {
  for (let waitedMs = 0; ; waitedMs += LOOK_EACH_MS) {
    const one = packageIn(await site.status(), name);
    if (one === undefined || isSo(one) || waitedMs >= ms) return one;
    await site.sleep(LOOK_EACH_MS);
  }
}

async function revive(site: Site, { name, enabled }: PackageStatus, nodes: readonly string[]): Promise<string> {
  const refusals: string[] = [];
  for (const node of nodes) {
    const { ok, text } = await site.ask({ ask: 'package-start', package: name, to: node });
    if (!ok) {
      refusals.push(`${name} did not start on ${node}: ${text}`);
      continue;
    }
    const started = `the drill has started ${name} on ${node}`;
    if (enabled) return started;
    const answer = await site.ask({ ask: 'package-enable', package: name });
    return answer.ok ? `${started} and enabled it again` : `${started}, but it stays disabled: ${answer.text}`;
  }
  return refusals.join('; ');
}
