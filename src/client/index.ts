/**
 * The public API that `import { ... } from 'baton'` provides: the client for third-party programs
 * (docs/reference/client-api.md).
 */
export type {
  ClusterRequest,
  MoveOrder,
  OperatorAnswer,
  OperatorRequest,
  RefusalCode,
  ReportedState,
} from '../core/request.js';
export type { JournalEvent } from '../core/event-catalog.js';
export type { Alarm, NicStatus, NodeStatus, PackageStatus, PeerStatus } from '../core/status.js';
export { Baton, type BatonOptions } from './baton.js';
export { CallTimedOut, type Call, type Calls, type CallsOptions } from './calls.js';
export { Control, NoDaemon, Refused, Unresponsive, type NoDaemonCode } from './control.js';
export type { DaemonStatus, JournalLine } from '../core/reporting/daemon-status.js';
export type { StatusDocument } from '../render/status-document.js';
export type { Failover, NotificationMessage } from './notification.js';
export type { MoveListener } from './move-watch.js';
export type { Leaving, Moved } from './whereabouts.js';
