/** Decides whether the paths of a problem have been measured as good. A path that nobody can measure proves nothing. */

import type { Ms } from '../../base/time.js';
import { crosses } from '../../core/health/quality/suspects.js';
import { nodeOf } from '../../core/health/state.js';
import type { PathQualityStatus } from '../../core/reporting/link-status.js';
import type { NodeStatus } from '../../core/status.js';
import { isNodeOnline } from '../../render/alarm/heard.js';
import { hasFault } from '../../render/fault-parts.js';
import { isTargetPath, measuredPaths, pathKey } from '../../render/measured-paths.js';
import type { WatchedPaths } from './watched-paths.js';

interface Ends {
  from: string;
  to: string;
}

type Verdict = 'good' | 'faulty' | 'unknown';

interface Observation {
  row: PathQualityStatus | undefined;
  /** The last time at which the path had no measurement of its loss. */
  unmeasuredAt: Ms;
  /** The count of probes when the path was last dead. */
  sentWhileDead?: number | undefined;
}

export class PathEvidence {
  readonly #remeasureMs: Ms;
  #paths = new Map<string, Observation>();
  #status!: NodeStatus;

  /** A path looks clean when its measurement restarts. Within `remeasureMs`, baton finds out whether it still loses frames. */
  constructor(remeasureMs: Ms) {
    this.#remeasureMs = remeasureMs;
  }

  /** It must be called with each status, and with the paths of all open problems. */
  observe(status: NodeStatus, watched: readonly WatchedPaths[]): void {
    this.#status = status;
    const keys = watched.flatMap(({ paths }) => Object.keys(paths));
    const rows = new Map(keys.length === 0 ? [] : measuredPaths(status).map((row) => [pathKey(row), row]));
    this.#paths = new Map(keys.map((key) => [key, nextObservation(this.#paths.get(key), rows.get(key), status.now)]));
  }

  /** If the paths have one cause, a host that stays away or has a fault of its own does not keep their problem open. */
  provesRepair(watched: WatchedPaths): boolean {
    const paths = Object.keys(watched.paths)
      .map(endsOf)
      .filter((path) => this.#isConfigured(watched, path))
      .map((path) => ({ ...path, verdict: this.#judge(watched, path) }));
    const good = paths.filter(({ verdict }) => verdict === 'good');
    const isExcused = (path: Ends & { verdict: Verdict }): boolean =>
      watched.hasOneCause &&
      good.some(({ from, to }) => from === path.from || to === path.to) &&
      (path.verdict === 'unknown' || this.#hasOtherCause(watched, path));
    return paths.every((path) => path.verdict === 'good' || isExcused(path));
  }

  #isConfigured({ state, net }: WatchedPaths, { from, to }: Ends): boolean {
    const { configuredNics, nics, paths } = this.#status;
    if (state === 'heartbeats') return paths.some((it) => it.peer === to && it.net === net);
    const exists = (key: string): boolean =>
      configuredNics.some((it) => it.nics.some((nic) => key === `${it.node}/${nic}`));
    return exists(from) && (isTargetPath({ to }) ? nics.some(({ targets }) => to in targets) : exists(to));
  }

  #judge({ state, net, paths: reported }: WatchedPaths, path: Ends): Verdict {
    const { now, nets, paths } = this.#status;
    if (state === 'heartbeats') {
      if (!isNodeOnline(this.#status, path.to)) return 'unknown';
      return paths.some((it) => it.peer === path.to && it.net === net && it.state === 'up') ? 'good' : 'faulty';
    }
    const { row, unmeasuredAt, sentWhileDead } = this.#paths.get(pathKey(path))!;
    if (row !== undefined && hasFault(row, state)) return 'faulty';
    const isGood = {
      // On a large network, only poll frames pass between some interfaces.
      dead: () =>
        (row !== undefined && row.sent > 0 && row.sent !== sentWhileDead) ||
        nets.some(({ hearing }) => hearing.some(({ from, to }) => from === path.from && to === path.to)),
      lossy: () => now - unmeasuredAt >= this.#remeasureMs && row!.lossRatio <= reported[pathKey(path)]! / 2,
      slow: () => row?.lastRoundTripMs !== undefined,
    }[state]();
    return isGood ? 'good' : 'unknown';
  }

  #hasOtherCause({ state, place }: WatchedPaths, path: Ends): boolean {
    const status = this.#status;
    if (state === 'dead' && !isNodeOnline(status, nodeOf(path.from))) return true;
    return status.nets
      .flatMap(({ quality }) => quality?.faults ?? [])
      .filter(
        (it) => it.state === state && it.kind === 'interface' && (place?.kind !== 'interface' || place.nic !== it.nic),
      )
      .some((it) => it.alternatives === undefined && crosses(it, path));
  }
}

function endsOf(key: string): Ends {
  const [from = '', to = ''] = key.split(' ');
  return { from, to };
}

function nextObservation(before: Observation | undefined, row: PathQualityStatus | undefined, now: Ms): Observation {
  // The counts are reset when either daemon restarts.
  const isContinued = row !== undefined && row.sent >= (before?.row?.sent ?? Infinity);
  const isMeasured = isContinued && row.state !== 'dead' && row.state !== 'congested';
  return {
    row,
    unmeasuredAt: row?.state === 'lossy' ? -Infinity : isMeasured ? before!.unmeasuredAt : now,
    sentWhileDead: row?.state === 'dead' ? row.sent : before?.sentWhileDead,
  };
}
