/** Gives each network a color and a line pattern, so that it can be recognized without color too. */

import type { Cluster } from '../../../base/cluster.js';
import { markup, type Markup } from '../../../render/html/markup.js';

/** The numbers of classes in parts.css. They have no common divisor, so a combination repeats only after 30 networks. */
const COLORS = 5;
const PATTERNS = 6;

export function netClasses({ nets }: Cluster, net: string): string {
  const index = nets.findIndex(({ name }) => name === net);
  return `net-color-${index % COLORS} net-pattern-${index % PATTERNS}`;
}

/** Renders the network's name after a sample of its line. */
export function netLabel(cluster: Cluster, net: string): Markup {
  return markup`<svg class="net-sample ${netClasses(cluster, net)}" width="26" height="6" aria-hidden="true"><path d="M0 3H26"/></svg>${net}`;
}
