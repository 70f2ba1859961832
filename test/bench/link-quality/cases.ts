/** The faults of the `link-quality` benchmark, and what baton must do about each one. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { LinkFaultStatus } from '../../../src/core/reporting/link-status.js';
import type { QualitySite, SiteLayout } from './site.js';

export interface QualityCase extends SiteLayout {
  title: string;
  /** The direction of the TCP stream, as alpha sees it. */
  traffic: 'in' | 'out';
  /** Injects the fault. It may keep running until `forS` seconds have passed. */
  inject(site: QualitySite, forS: number): Promise<void>;
  /** It is absent if baton must neither blame an interface nor move anything. */
  action?: { withinS: number; isCulprit: (fault: LinkFaultStatus) => boolean };
}

const STANDBY: SiteLayout = { nodes: ['alpha', 'beta'], primaries: 'left', standbys: 'right' };
const PAIR: SiteLayout = { nodes: ['alpha', 'beta'], primaries: 'left' };
const TRIO: SiteLayout = { nodes: ['alpha', 'beta', 'gamma'], primaries: 'left' };

const STALL_MS = 300;
const RUN_MS = 100;

function isPrimaryOfAlpha(fault: LinkFaultStatus): boolean {
  return fault.kind === 'interface' && fault.nic === 'alpha/eth0';
}

function lossyPrimary(title: string, layout: SiteLayout, percent: number, how: string, withinS: number): QualityCase {
  return {
    ...layout,
    title,
    traffic: how === 'in' ? 'in' : 'out',
    inject: (site) => site.inject(`loss ${percent}% alpha.eth0 ${how}`),
    action: { withinS, isCulprit: isPrimaryOfAlpha },
  };
}

function harmless(title: string, inject: QualityCase['inject']): QualityCase {
  return { ...STANDBY, title, traffic: 'out', inject };
}

/** Stopping the daemon starves it whatever its priority is, and leaves the processors to the rest of the lab. */
async function starveDaemon(site: QualitySite, forS: number): Promise<void> {
  for (const until = site.lab.now() + forS * 1000; site.lab.now() < until; await sleep(STALL_MS + RUN_MS)) {
    await site.inject(`freeze-for alpha ${STALL_MS}ms`);
  }
}

export const QUALITY_CASES: Readonly<Record<string, QualityCase>> = {
  'out-20': lossyPrimary('20% of sent frames, with a standby', STANDBY, 20, 'out', 6),
  'in-20': lossyPrimary('20% of received frames, with a standby', STANDBY, 20, 'in', 6),
  'out-5': lossyPrimary('5% of sent frames, with a standby', STANDBY, 5, 'out', 15),
  'in-5': lossyPrimary('5% of received frames, with a standby', STANDBY, 5, 'in', 15),
  'out-1': lossyPrimary('1% of sent frames, with a standby', STANDBY, 1, 'out', 60),
  'in-1': lossyPrimary('1% of received frames, with a standby', STANDBY, 1, 'in', 60),
  'pair-20': lossyPrimary('20% of sent frames, two nodes, no standby', PAIR, 20, 'out', 30),
  'pair-5': lossyPrimary('5% of sent frames, two nodes, no standby', PAIR, 5, 'out', 30),
  'trio-20': lossyPrimary('20% of sent frames, three nodes, no standby', TRIO, 20, 'out', 30),
  'trio-5': lossyPrimary('5% of sent frames, three nodes, no standby', TRIO, 5, 'out', 30),
  large: lossyPrimary('20% of large frames, with a standby', STANDBY, 20, 'large', 30),
  trunk: {
    ...STANDBY,
    primaries: 'right',
    standbys: 'left',
    title: '20% on the trunk between the primaries and the client',
    traffic: 'out',
    inject: (site) => site.inject('loss 20% left-right'),
    action: { withinS: 30, isCulprit: ({ kind }) => kind === 'trunk' },
  },
  saturated: harmless('a saturated link', (site, forS) => site.flood(forS)),
  everywhere: harmless('5% on every cable', (site) => site.inject('loss 5%')),
  starved: harmless('a daemon that runs a quarter of the time', starveDaemon),
  burst: harmless('one burst of 50% for 1 s', (site) => site.inject('loss 50% alpha.eth0 for 1s')),
};
