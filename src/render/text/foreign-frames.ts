/** Groups and describes the daemon's counts of dropped poll frames. Each group points to a mistake on another machine. */
export interface ForeignFrameCount {
  who: 'namesake' | 'other-key' | 'other-cluster' | 'unreadable';
  /** The number of dropped frames since batond started. */
  count: number;
  text: string;
}

const DROP_REASON_GROUPS: readonly { who: ForeignFrameCount['who']; reasons: readonly string[]; text: string }[] = [
  { who: 'namesake', reasons: ['poll-foreign-incarnation'], text: "from another host that uses this node's name" },
  { who: 'other-key', reasons: ['poll-key', 'poll-seal'], text: 'signed with a different cluster key' },
  { who: 'other-cluster', reasons: ['poll-cluster'], text: 'from another cluster' },
  {
    who: 'unreadable',
    reasons: ['poll-short', 'poll-version', 'poll-length', 'poll-malformed'],
    text: 'in an unreadable format',
  },
];

/** Returns the groups that have dropped frames, with the most severe first. */
export function foreignFrameCounts(dropped: Readonly<Record<string, number>>): ForeignFrameCount[] {
  return DROP_REASON_GROUPS.map(({ who, reasons, text }) => {
    const count = reasons.reduce((sum, reason) => sum + (dropped[reason] ?? 0), 0);
    return { who, count, text };
  }).filter(({ count }) => count > 0);
}
