/**
 * The timing for a guest on an emulated processor of a busy host, where work that normally takes milliseconds takes
 * tenths of a second.
 */
export const SLOW_GUEST_TIMING = {
  poll: '2s',
  pollMisses: 4,
  carrierPoll: '100ms',
  heartbeat: '1s',
  nodeTimeout: '10s',
  margin: '500ms',
  renewLateMax: '200ms',
} as const;
