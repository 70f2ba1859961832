/** Decides which role may send which request on the control socket (docs/reference/roles.md). */

import type { ControlRequest } from '../../client/protocol.js';
import type { OperatorRequest } from '../../core/request.js';
import type { GroupKey } from '../../host/group.js';

/** The role `root` also includes the user that batond runs as. */
export type Role = 'root' | GroupRole;
export type GroupRole = 'operator' | 'agent' | 'read-only';

/** The configuration key that names the group of each role. A user with several roles gets the limits of the first. */
export const ROLE_KEYS: Readonly<Record<GroupRole, GroupKey>> = {
  operator: 'group',
  agent: 'agentGroup',
  'read-only': 'readGroup',
};
export const GROUP_ROLES = Object.keys(ROLE_KEYS) as readonly GroupRole[];

type RequestName = Exclude<ControlRequest['ask'], 'operator'> | OperatorRequest['ask'];

/**
 * The roles other than root that may send each request. The compiler demands a row for every request. A dry run needs
 * the same role as the order, because it takes a place in the coordinator's queue.
 */
const PERMITTED_ROLES: Readonly<Record<RequestName, readonly GroupRole[]>> = {
  status: ['operator', 'read-only'],
  'cluster-file': ['operator', 'read-only'],
  'link-history': ['operator', 'read-only'],
  events: ['operator', 'read-only'],
  'agent-report': ['operator', 'agent'],
  // A subscriber delays planned moves, so this is more than reading.
  moves: ['operator'],
  ready: ['operator'],
  // `verifyOperatorNote` restricts the content.
  note: ['operator'],
  'poll-now': ['operator'],
  'link-switch': ['operator'],
  'link-lock': ['operator'],
  'link-unlock': ['operator'],
  'cluster-run': ['operator'],
  'cluster-halt': ['operator'],
  'cluster-keep': ['operator'],
  'node-lock': ['operator'],
  'node-unlock': ['operator'],
  'node-run': ['operator'],
  'node-halt': ['operator'],
  'node-remove': ['operator'],
  'node-fenced': ['operator'],
  'node-unfence': ['operator'],
  takeover: ['operator'],
  surrender: ['operator'],
  'package-start': ['operator'],
  'package-move': ['operator'],
  'package-halt': ['operator'],
  'package-enable': ['operator'],
  'package-disable': ['operator'],
  'package-reset-failed': ['operator'],
  'package-lock': ['operator'],
  'package-unlock': ['operator'],
  'package-clear': ['operator'],
  file: [],
  'file-plan': [],
  'file-apply': [],
  'file-keep': [],
};

/** Returns the message for a client whose roles do not permit the request, or null if they do. */
export function permissionRefusal(roles: readonly Role[], request: ControlRequest): string | null {
  const name = request.ask === 'operator' ? request.request.ask : request.ask;
  const permitted = PERMITTED_ROLES[name];
  if (roles.some((role) => role === 'root' || permitted.includes(role))) return null;
  if (permitted.length === 0) return 'only root may plan or apply a configuration';
  const held = `the ${roles.join(' and ')} ${roles.length > 1 ? 'roles' : 'role'}`;
  return `permission denied: this user has ${held}, which may not send the request "${name}"\n${accessAdvice(permitted)}`;
}

/** Says how a user can get one of these roles. */
export function accessAdvice(roles: readonly GroupRole[]): string {
  const keys = roles.map((role) => `"${ROLE_KEYS[role]}"`).join(' or ');
  return `Run the command as root, or as a member of the group that ${keys} names in the configuration file.`;
}
