/** Plays one case on one contender, and judges each step by what the client sees. */

import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../../drivers/namespaces/prober.js';
import type { UndoFault } from '../../../drivers/namespaces/wire-faults.js';
import { activeLabs, destroyLab } from '../outage.js';
import type { DuelCase, DuelFault } from './cases.js';
import { startClient, type Round } from './client.js';
import { startContender, type Contender, type Preparation } from './contenders.js';
import { DuelSite } from './site.js';

/** A contender serves in a step if the client is answered for this long without a failure. */
const STEADY_MS = 3000;
/** A step lasts at least this long, so that a late reaction to its fault is seen. */
const STEP_MIN_MS = 5500;
const STEP_MAX_MS = 14_000;
/** A random delay before each step covers one interval of heartbeats or advertisements, whose phase can decide a case. */
const PHASE_MAX_MS = 300;
const START_ATTEMPTS = 5;

export interface StepOutcome {
  serves: boolean;
  downMs: number;
  twoHoldersMs: number;
}

export interface Play {
  case: string;
  contender: Contender;
  steps: (StepOutcome & { name: string })[];
}

/** Reads the client's rounds until the outcome of the step that began at `begunAt` is certain. */
export async function observeStep(nextRound: () => Promise<Round>, begunAt: number): Promise<StepOutcome> {
  const times = { downMs: 0, twoHoldersMs: 0 };
  let failedAt = begunAt;
  for (;;) {
    const { from, to, isAnswered, holders } = await nextRound();
    if (new Set(holders).size > 1) times.twoHoldersMs += to - from;
    if (!isAnswered) {
      times.downMs += to - from;
      failedAt = to;
    }
    if (failedAt + STEADY_MS > begunAt + STEP_MAX_MS) return { serves: false, ...times };
    if (to >= Math.max(begunAt + STEP_MIN_MS, failedAt + STEADY_MS)) return { serves: true, ...times };
  }
}

/** Contenders start one at a time, because many starting daemons would delay those that are being measured. */
let lastStart: Promise<unknown> = Promise.resolve();

function startInTurn(contender: Contender, site: DuelSite): Promise<Preparation> {
  const started = lastStart.then(() => startContender(contender, site));
  lastStart = started.catch(() => undefined);
  return started;
}

async function waitUntilReady(site: DuelSite, nextRound: () => Promise<Round>, prepare: Preparation): Promise<void> {
  for (let attempt = 0; attempt < START_ATTEMPTS; attempt++) {
    const { serves } = await observeStep(nextRound, monotonicMs());
    const { holders } = await nextRound();
    if (serves && (await prepare(holders.join() === site.macOf('alpha')))) return;
  }
  throw new Error('the pair did not settle on alpha before the first fault');
}

export async function playCase({ name, steps }: DuelCase, contender: Contender): Promise<Play> {
  const site = new DuelSite(contender === 'baton-tie-breaker');
  const play: Play = { case: name, contender, steps: [] };
  const repairs = new Map<DuelFault, UndoFault>();
  activeLabs.add(site);
  try {
    await site.build();
    const prepare = await startInTurn(contender, site);
    const nextRound = startClient(site.namespaceOf('client'));
    await waitUntilReady(site, nextRound, prepare);
    for (const step of steps) {
      await sleep(Math.random() * PHASE_MAX_MS);
      await Promise.all(
        step.faults.map(async (fault) => {
          if (step.isRepair) await repairs.get(fault)!();
          else repairs.set(fault, await site.inject(fault));
        }),
      );
      play.steps.push({ name: step.name, ...(await observeStep(nextRound, monotonicMs())) });
    }
    return play;
  } finally {
    await destroyLab(site);
  }
}
