/** What `import { ... } from 'baton'` gives: the client for other people's programs (docs/client.md). */
export type { ClusterRequest, MoveOrder, OperatorAnswer, OperatorRequest, ReportedState } from '../request.js';
export type { Alarm, JournalEvent, NicStatus, NodeStatus, PackageStatus, PeerStatus } from '../status.js';
export { Baton, type BatonOptions } from './baton.js';
export { CallTimedOut, type Call, type Calls, type CallsOptions } from './calls.js';
export { Control, NoDaemon, Refused, Unresponsive } from './control.js';
export type { DaemonStatus, JournalLine } from './document.js';
export type { MoveListener } from './move-watch.js';
export type { Leaving, Moved } from './whereabouts.js';
