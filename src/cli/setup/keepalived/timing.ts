/** Translates keepalived's wait for a silent master into `timing.nodeTimeout`, which applies to every package of the cluster. */

import type { ConfigEditor } from '../../../config/editor.js';
import { formatConfigDuration } from '../../../config/values/duration.js';
import type { ImportContext, NodeFile } from './node-file.js';
import { priorityOf } from './protocol.js';
import type { KeepalivedStatement } from './statement.js';

/** How long an instance waits for a silent master. */
export interface MasterDownTime {
  at: string;
  advertS: number | undefined;
  /** Whether keepalived rounds `advertS` to whole seconds, as VRRP version 2 requires. */
  isRounded: boolean;
  ms: number;
}

const DEFAULT_ADVERTS = 3;
const STEP_MS = 100;

/** Computes the Master_Down_Interval of RFC 3768 and RFC 5798, section 6.1. An IPv6 instance always uses version 3. */
export function readMasterDownTime(file: NodeFile, instance: KeepalivedStatement, isIpv6: boolean): MasterDownTime {
  const advertS = file.number(instance, 'advert_int', 0.01, 255);
  const adverts =
    file.integer(instance, 'down_timer_adverts', 1, 100) ??
    file.integer(file.globals, 'vrrp_down_timer_adverts', 1, 100) ??
    DEFAULT_ADVERTS;
  const version = file.peek(instance, 'version').at(-1) ?? file.peek(file.globals, 'vrrp_version').at(-1);
  const isVersion3 = isIpv6 || version?.words[0] === '3';
  const intervalS = isVersion3 ? (advertS ?? 1) : Math.max(1, Math.round(advertS ?? 1));
  const skewS = ((256 - priorityOf(file, instance)) / 256) * (isVersion3 ? intervalS : 1);
  const ms = Math.ceil(Math.round((adverts * intervalS + skewS) * 1000) / STEP_MS) * STEP_MS;
  const { at } = file.last(instance, 'advert_int') ?? instance;
  return { at, advertS, isRounded: intervalS !== (advertS ?? 1), ms };
}

/**
 * Makes the longest of the times the `nodeTimeout` if it exceeds the default, so that no pause causes a failover that
 * keepalived tolerated. A file that has a timing or packages keeps its timing. Returns the new value, or null.
 */
export function translateTiming(
  editor: ConfigEditor,
  times: readonly MasterDownTime[],
  { cluster, notes }: ImportContext,
): number | null {
  const longest = times.reduce((found, time) => (time.ms > found.ms ? time : found));
  const givenMs = cluster.timing.nodeTimeoutMs;
  const hasTiming = editor.hasMapping(['timing']) || editor.scalar(['timing']) !== undefined;
  const isTranslated = longest.ms > givenMs && !hasTiming && cluster.packages.length === 0;
  const oursMs = isTranslated ? longest.ms : givenMs;
  const ours = formatConfigDuration(oursMs);
  if (isTranslated) {
    editor.set(['timing'], { nodeTimeout: ours }, { isLine: true, comment: "from keepalived's advert_int" });
    notes.add(
      longest.at,
      `${describe(longest)}, which became timing.nodeTimeout; without that key, baton fails over after ${formatConfigDuration(givenMs)}, but also when a node only pauses for that long, as during a snapshot`,
    );
  } else if (longest.ms > oursMs) {
    notes.add(
      longest.at,
      `${describe(longest)}, but baton does so after ${ours}, because the import does not change the timing of an existing cluster; to tolerate pauses as long as keepalived does, set timing: { nodeTimeout: ${formatConfigDuration(longest.ms)} }`,
    );
  }
  // Times that differ only by the nodes' priorities need no remark.
  for (const time of times.filter(({ ms }) => ms < (isTranslated ? 0.75 * oursMs : oursMs))) {
    notes.add(
      time.at,
      `${describe(time)}, but baton does so after ${ours}, because a cluster has one timing; for a faster failover, use timing: fast or lower the values under timing`,
    );
  }
  return isTranslated ? oursMs : null;
}

function describe({ advertS, isRounded, ms }: MasterDownTime): string {
  const setting = advertS === undefined ? 'the default advert_int' : `advert_int ${advertS}`;
  const rounding = isRounded ? ', which VRRP version 2 rounds to whole seconds' : '';
  return `with ${setting}${rounding}, keepalived fails over after about ${formatConfigDuration(ms)} of silence`;
}
