/**
 * Detects the test frames (poll frames) of one network that arrive on a NIC of another. That means that cables are
 * swapped or plugged into the wrong switch, or that two networks are connected.
 */

import type { AlarmKey } from '../../reporting/alarm-key.js';
import type { SegmentNic, CablingFinding } from '../../reporting/alarm.js';
import { raiseAlarm, clearAlarmsWhere } from '../../reporting/journal.js';
import type { PollFrame } from '../../wire/poll-content.js';
import type { NicState } from '../interfaces/nic-state.js';
import type { HealthContext } from '../state.js';
import { findCablingErrors, buildLayer2Segments } from './segment.js';

/**
 * The number of normal poll intervals after which a frame that arrived from the wrong network is forgotten, unless
 * another arrives.
 */
const POLLS_UNTIL_EXPIRY = 25;
/**
 * Two NICs count as being on the same segment if a frame passed between them within this many polls. This tolerates a
 * few lost frames.
 */
const POLLS_ON_WIRE = 6;
/**
 * A cabling error must persist for this many polls before it raises an alarm. This exceeds `POLLS_ON_WIRE`, because a
 * NIC whose cable is being moved appears on both its old and its new segment for that long.
 */
const POLLS_UNTIL_ALARM = 10;

export function recordPollFromOtherNetwork({ state, now, out }: HealthContext, nic: NicState, poll: PollFrame): void {
  const from = `${poll.node}/${poll.nic}`;
  const key = `${nic.nic} ${from}`;
  const known = state.cabling[key];
  // Find out whether a ping target answers the sending NIC. A frame that only answers a poll has no connectivity rows,
  // so the value from the sender's last poll is kept.
  const row = poll.rows.find((one) => one.nic === poll.nic);
  const answers = row === undefined ? known?.answers === true : row.target === 'answers';
  state.cabling[key] = { at: now, nic: nic.nic, net: nic.net, from, fromNet: poll.net, answers };
  state.miscabled ??= { found: '', since: now, lookAt: now };
  if (known !== undefined && known.fromNet === poll.net) return;
  const evidence = { here: nic.key, net: nic.net, there: from, thereNet: poll.net };
  const about = { net: nic.net, nic: nic.nic };
  out.push({ kind: 'journal', entry: { at: now, event: 'cabling', ...about, cause: 'foreign-net', evidence } });
}

/**
 * Updates the cabling alarms once per normal poll interval, as long as frames arrive from the wrong network or such an
 * alarm is raised.
 */
export function updateCablingAlarms(context: HealthContext): void {
  const { env, state, now } = context;
  const { miscabled } = state;
  if (miscabled === null || now < miscabled.lookAt) return;
  const { pollMs } = env.cluster.timing;
  miscabled.lookAt = now + pollMs;
  const over = now - POLLS_UNTIL_EXPIRY * pollMs;
  for (const [key, { at }] of Object.entries(state.cabling)) if (at <= over) delete state.cabling[key];
  const isOver = Object.keys(state.cabling).length === 0;
  const segments = isOver ? [] : buildLayer2Segments(context, now - POLLS_ON_WIRE * pollMs);
  const findings = new Map(findCablingErrors(segments).map((it) => [alarmKey(it), it]));
  const found = [...findings.keys()].sort().join('\n');
  if (found !== miscabled.found) {
    miscabled.found = found;
    miscabled.since = now;
  }
  if (!isOver && now - miscabled.since < POLLS_UNTIL_ALARM * pollMs) return;
  const keys = new Set<AlarmKey>(findings.keys());
  clearAlarmsWhere(context, ({ what }, key) => what === 'cabling' && !keys.has(key));
  for (const [key, finding] of findings) {
    const [card] = finding.kind === 'swapped' ? finding.cards : finding.kind === 'misplaced' ? [finding.card] : [];
    raiseAlarm(context, key, 'cabling', { net: finding.kind === 'joined' ? finding.nets[0] : card?.net, finding });
  }
  if (isOver) state.miscabled = null;
}

/** Identifies a finding, regardless of the order in which its interfaces were seen. */
function alarmKey(finding: CablingFinding): AlarmKey<'cabling'> {
  const names = (cards: readonly SegmentNic[]): string =>
    cards
      .map(({ node, nic }) => `${node}/${nic}`)
      .sort()
      .join();
  if (finding.kind === 'joined') return `cabling joined ${finding.nets.join()}`;
  if (finding.kind === 'swapped') return `cabling swapped ${names(finding.cards)}`;
  if (finding.kind === 'misplaced') return `cabling misplaced ${names([finding.card])} ${finding.lies}`;
  return `cabling ${finding.crossed ? 'crossed' : 'undecided'} ${finding.sides.map(names).sort().join(' ')}`;
}
