/** Renders all regions of the page that show the current state. */

import { configuredArbiter } from '../../../base/model/arbiter.js';
import { markup } from '../../../render/html/markup.js';
import { pluralize } from '../../../render/text/words.js';
import { consoleServiceStates, peerReports } from '../problems.js';
import type { PageRegionId } from '../protocol.js';
import { isLinkMonitor, type ConsoleSnapshot } from '../snapshot.js';
import { unresponsiveBannerView, computeHealthBanner, healthBannerView } from './banner.js';
import { connectivityView, faultList } from './connectivity.js';
import { nodesView } from './nodes.js';
import { packagesView } from './packages.js';
import { summaryTilesView } from './tiles.js';
import { topologyNics } from './topology-model.js';
import { topologyView } from './topology.js';

export interface LiveView {
  title: string;
  regions: Record<PageRegionId, string>;
}

/** Renders the live regions. `viewers` lists the viewers' names, with an empty string for a viewer who has given none. */
export function liveView(snapshot: ConsoleSnapshot, isSilent: boolean, viewers: readonly string[]): LiveView {
  const { cluster, daemon } = snapshot;
  const services = consoleServiceStates(snapshot);
  const verdict = computeHealthBanner(snapshot, services);
  const names = [...new Set(viewers)].filter((name) => name !== '');
  return {
    title: `${isSilent ? 'Not responding' : verdict.text} · ${cluster.name}`,
    regions: {
      title:
        markup`${cluster.name} <small>as seen from ${daemon.status.node}${daemon.shadow ? ' (shadow mode: baton changes nothing)' : ''}</small>`
          .source,
      watchers: markup`${pluralize(viewers.length, 'viewer')}${names.length === 0 ? '' : `: ${names.join(', ')}`}`
        .source,
      verdict: (isSilent ? unresponsiveBannerView(snapshot) : healthBannerView(verdict)).source,
      facts: isLinkMonitor(cluster) ? '' : summaryTilesView(snapshot, services).source,
      drawing: markup`${topologyView(snapshot)}${faultList(daemon.status, snapshot.matrices)}`.source,
      nodes: nodesView(snapshot).source,
      packages: packagesView(snapshot, services).source,
      hearing: connectivityView(snapshot.matrices, {
        reports: peerReports(snapshot),
        isProminent: cluster.packages.length === 0,
      }).source,
      faults: markup`${suggestedFaults(snapshot).map((fault) => markup`<option value="${fault}"></option>`)}`.source,
    },
  };
}

/** Returns the faults that the what-if input field suggests. */
function suggestedFaults(snapshot: ConsoleSnapshot): string[] {
  const { nodes, switches = {} } = snapshot.cluster;
  return [
    ...nodes.flatMap(({ name }) => [`power-off ${name}`, `kill ${name}`]),
    ...nodes.flatMap((node) => topologyNics(snapshot, node).map((nic) => `cut ${node.name}.${nic.name}`)),
    ...Object.keys(switches).map((name) => `switch-off ${name}`),
    ...(configuredArbiter(snapshot.cluster) ? ['arbiter-off'] : []),
  ];
}
