/** Defines the health of a NIC and the codes for its reasons. */

/** The reasons why a NIC is down. `NicUpCaveat` lists the caveats for a NIC that is up. */
export type DownReason = 'missing' | 'admin' | 'carrier' | 'silent' | 'deaf' | 'mute' | 'unreachable';
export type NicUpCaveat = 'split' | 'one-way' | 'isolated' | 'unproven' | 'small-frames' | 'lossy' | 'impaired';
/**
 * The reasons why a NIC is suspect. `waiting` means that carrier is back, but frames have not yet been received for
 * `upDelay`. `missed` means that an expected test frame did not arrive, and the NIC is now being tested at a faster
 * rate.
 */
export type SuspectReason = 'missed' | 'waiting';
export type HealthReason = DownReason | NicUpCaveat | SuspectReason;

export type NicHealth = 'up' | 'suspect' | 'down';
