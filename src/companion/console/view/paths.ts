/** Renders the panel that shows the loss and latency of one path, and the list from which the path is chosen. */
import type { Control } from '../../../client/control.js';
import { measuredPaths, pathKey, type MeasuredPath } from '../../../render/measured-paths.js';
import type { NodeStatus } from '../../../core/status.js';
import { markup, type Markup } from '../../../render/html/markup.js';
import { formatLoss } from '../../../render/text/link-words.js';
import type { PathChartRequest } from '../protocol.js';
import type { ConsoleSnapshot } from '../snapshot.js';
import { nicsByNetwork } from '../../../render/text/full-polling.js';
import { pathChart } from './path-chart.js';
import { statusChip } from './widgets.js';

/** A network with more NICs than this lists only the paths that begin or end on this node. */
const MAX_NICS_LISTED = 32;

/** The list comes from the configuration, so that it also has the paths of a NIC that is down. */
export function pathOptionsView({ cluster, daemon: { status } }: ConsoleSnapshot): Markup {
  const isLocal = (nic: string): boolean => nic.startsWith(`${status.node}/`);
  const groups = Object.entries(nicsByNetwork(cluster)).map(([net, nics]) => {
    const options = nics.flatMap((from) =>
      nics
        .filter((to) => to !== from && (nics.length <= MAX_NICS_LISTED || isLocal(from) || isLocal(to)))
        .map((to) => markup`<option value="${pathKey({ from, to })}">${from} → ${to}</option>`),
    );
    return markup`<optgroup label="${net}">${options}</optgroup>`;
  });
  return markup`<option value="">Path with the most loss</option>${groups}`;
}

export async function pathView(
  control: Pick<Control, 'linkHistory'>,
  status: NodeStatus,
  request: PathChartRequest,
): Promise<Markup> {
  const paths = measuredPaths(status);
  const [from, to] = (request.path || (await worstPath(control, paths, request.spanMs))).split(' ');
  if (from === undefined || to === undefined) return markup`<p class="muted">No path has been measured yet.</p>`;
  const history = await control.linkHistory({ from, to });
  const present = paths.find((path) => path.from === from && path.to === to);
  return markup`<p class="path-head"><b>${from} → ${to}</b> ${presentState(present)}</p>${pathChart(history.paths[0]?.points ?? [], history.until, request)}`;
}

/** Returns the path that loses the most now or, if none is lossy, that lost the most in the hours of the time range. */
async function worstPath(
  control: Pick<Control, 'linkHistory'>,
  paths: MeasuredPath[],
  spanMs: number,
): Promise<string> {
  const [lossy] = paths.filter(({ state }) => state === 'lossy').sort((a, b) => b.lossRatio - a.lossRatio);
  if (lossy !== undefined) return pathKey(lossy);
  const { until, paths: recorded } = await control.linkHistory();
  const totals = recorded.map((path) => {
    const recent = path.points.filter(({ at }) => at > until - spanMs);
    return { ...path, lostMs: recent.reduce((sum, point) => sum + point.lossRatio * point.spanMs, 0) };
  });
  const worst = totals.sort((a, b) => b.lostMs - a.lostMs)[0] ?? paths[0];
  return worst === undefined ? '' : pathKey(worst);
}

/** A clean path gets no label, because a path that has just failed is still reported with its last state. */
function presentState(path: MeasuredPath | undefined): Markup | null {
  if (path === undefined) return statusChip({ tone: 'quiet', text: 'not measured now' });
  if (path.state === 'clean') return null;
  const text = path.state === 'congested' ? 'congested now' : `${formatLoss(path.lossRatio)} loss now`;
  return statusChip({ tone: 'warn', text });
}
