/** Defines a fault that lasts for some time, and so has a notification for its start and another for its end. */
import type { Ms } from '../../core/input.js';
import type { NotificationContent } from './message.js';

export interface FaultCondition extends NotificationContent {
  /** The condition's key, which is stable while it lasts. A shared condition has the same key on all nodes. */
  key: string;
  /**
   * Whether several nodes see the condition. If so, only one node (normally the coordinator) sends the notification.
   * Otherwise the node that sees it does.
   */
  isShared: boolean;
  since: Ms;
  /** The recovery text, for cases where the generic text would read badly. */
  over?: string;
  /** A clause in the past tense that can be followed by a duration, such as "alpha was offline". */
  past: string;
  /** How long the condition must last before it is reported, if that differs from the default. */
  countsAfterMs?: Ms;
}
