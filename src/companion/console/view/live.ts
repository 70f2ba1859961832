/** All regions of the page that show the present. */
import { arbiterOf } from '../../config/arbiter.js';
import { markup } from '../../drill/picture/markup.js';
import type { Sight } from '../sight.js';
import type { RegionName } from '../wire.js';
import { drawingView } from './drawing.js';
import { hearingView } from './hearing.js';
import { nodesView } from './nodes.js';
import { packagesView } from './packages.js';
import { nicsOf } from './setting.js';
import { factsView, silenceView, verdictOf, verdictView } from './verdict.js';

export interface LiveView {
  title: string;
  regions: Record<RegionName, string>;
}

/** `watchers`: their names, empty where one has given none. */
export function liveView(sight: Sight, isSilent: boolean, watchers: readonly string[]): LiveView {
  const { cluster, daemon } = sight;
  const verdict = verdictOf(sight);
  const names = [...new Set(watchers)].filter((name) => name !== '');
  return {
    title: `${isSilent ? 'No answer' : verdict.text} · ${cluster.name}`,
    regions: {
      title:
        markup`${cluster.name} <small>as ${daemon.status.node} sees it${daemon.shadow ? ', a shadow that only watches' : ''}</small>`
          .source,
      watchers: markup`${watchers.length} watching${names.length === 0 ? '' : `: ${names.join(', ')}`}`.source,
      verdict: (isSilent ? silenceView(sight) : verdictView(verdict)).source,
      facts: factsView(sight).source,
      drawing: drawingView(sight).source,
      nodes: nodesView(sight).source,
      packages: packagesView(sight).source,
      hearing: hearingView(sight.matrices).source,
      faults: markup`${faultsOf(sight).map((fault) => markup`<option value="${fault}"></option>`)}`.source,
    },
  };
}

/** What the field of what-if suggests. */
function faultsOf(sight: Sight): string[] {
  const { nodes, switches = {} } = sight.cluster;
  return [
    ...nodes.flatMap(({ name }) => [`power-off ${name}`, `kill ${name}`]),
    ...nodes.flatMap((node) => nicsOf(sight, node).map((nic) => `cut ${node.name}.${nic.name}`)),
    ...Object.keys(switches).map((name) => `switch-off ${name}`),
    ...(arbiterOf(sight.cluster) ? ['arbiter-off'] : []),
  ];
}
