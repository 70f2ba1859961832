/** What batond and its companion say to each other. All else goes by way of the control socket, as for any other program. */
import { DUTIES, type DutyName } from '../cause.js';
import type { Cluster } from '../config/cluster.js';

/** When batond has hung up, the companion has so long to put its things away. */
export const MAKES_WAY_WITHIN_MS = 5000;

/** It holds for the companion's whole life: under another cluster file batond starts another. */
export interface Assignment {
  /** With its passwords. */
  cluster: Cluster;
  node: string;
  /** Path of the cluster file. */
  config: string;
  runDir: string;
  stateDir: string;
}

/** `text` null: the alarm of that duty is over. */
export interface Trouble {
  duty: DutyName;
  text: string | null;
}

/** None: no companion runs. */
export function dutiesOf({ cluster, node }: Pick<Assignment, 'cluster' | 'node'>): DutyName[] {
  const mine = cluster.packages.filter(({ nodes }) => nodes.includes(node));
  const isAsked: Record<DutyName, boolean> = {
    console: cluster.console !== undefined,
    notify: cluster.notify.length > 0,
    drill: mine.some(({ drill }) => drill !== undefined),
    copy: mine.some(({ copy }) => copy !== undefined),
  };
  return DUTIES.filter((duty) => isAsked[duty]);
}
