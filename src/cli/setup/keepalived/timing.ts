/** Translates `advert_int` into `timing.nodeTimeout`, which applies to every package of the cluster. */
import type { ConfigEditor } from '../../../config/editor.js';
import { formatConfigDuration } from '../../../config/values/duration.js';
import type { ImportContext, NodeFile } from './node-file.js';
import type { KeepalivedStatement } from './statement.js';

/** How long an instance waits for a silent master. */
export interface MasterDownTime {
  at: string;
  advertS: number | undefined;
  ms: number;
}

const DEFAULT_ADVERTS = 3;
const DEFAULT_MS = DEFAULT_ADVERTS * 1000;

export function readMasterDownTime(file: NodeFile, instance: KeepalivedStatement): MasterDownTime {
  const advertS = file.number(instance, 'advert_int', 0.01, 255);
  const adverts =
    file.integer(instance, 'down_timer_adverts', 1, 100) ??
    file.integer(file.globals, 'vrrp_down_timer_adverts', 1, 100) ??
    DEFAULT_ADVERTS;
  const { at } = file.last(instance, 'advert_int') ?? instance;
  return { at, advertS, ms: Math.round((advertS ?? 1) * adverts * 1000) };
}

/**
 * An operator who made every instance slower than keepalived's default wants to tolerate pauses, so the shortest of the
 * times becomes `nodeTimeout`. A file that has a timing or packages keeps its timing. Returns the new value, or null.
 */
export function translateTiming(
  editor: ConfigEditor,
  times: readonly MasterDownTime[],
  { cluster, notes }: ImportContext,
): number | null {
  const shortestMs = Math.min(...times.map(({ ms }) => ms));
  const hasTiming = editor.hasMapping(['timing']) || editor.scalar(['timing']) !== undefined;
  const isTranslated = shortestMs > DEFAULT_MS && !hasTiming && cluster.packages.length === 0;
  const oursMs = isTranslated ? shortestMs : cluster.timing.nodeTimeoutMs;
  const ours = formatConfigDuration(oursMs);
  if (isTranslated)
    editor.set(['timing'], { nodeTimeout: ours }, { isLine: true, comment: "from keepalived's advert_int" });
  for (const { at, advertS, ms } of times) {
    const theirs = formatConfigDuration(ms);
    const fact = `with ${advertS === undefined ? 'the default advert_int' : `advert_int ${advertS}`}, keepalived fails over after about ${theirs} of silence`;
    const advice =
      ms > oursMs
        ? `to tolerate pauses as long as keepalived does, set timing: { nodeTimeout: ${theirs} }`
        : 'for a faster failover, use timing: fast or lower the values under timing';
    if (ms !== oursMs)
      notes.add(at, `${fact}, but baton does so after ${ours}, because a cluster has one timing; ${advice}`);
    else if (isTranslated)
      notes.add(at, `${fact}, which became timing.nodeTimeout; without that key, baton fails over sooner`);
  }
  return isTranslated ? oursMs : null;
}
