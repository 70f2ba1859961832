/** Looks up the groups that the configuration names, and gives each its role on the control socket. */

import type { Cluster } from '../../base/cluster.js';
import { retryGroupLookupUntilFound } from '../../host/group.js';
import type { DaemonAlarms } from '../alarms.js';
import type { ControlServer } from './control-server.js';
import { GROUP_ROLES, ROLE_KEYS, type GroupRole } from './roles.js';

export class RoleGroups {
  readonly #server: ControlServer;
  readonly #alarms: DaemonAlarms;
  readonly #lookups = new Map<GroupRole, { group: string; stop: () => void }>();
  readonly #problems = new Map<GroupRole, string>();

  constructor(server: ControlServer, alarms: DaemonAlarms) {
    this.#server = server;
    this.#alarms = alarms;
  }

  /** Applies the keys that have changed. The clients of the other roles stay connected. */
  applyConfig(cluster: Cluster): void {
    for (const role of GROUP_ROLES) {
      const [group, before] = [cluster[ROLE_KEYS[role]], this.#lookups.get(role)];
      if (before?.group === group) continue;
      before?.stop();
      this.#lookups.delete(role);
      this.#assign(role, null);
      if (group === undefined) continue;
      const stop = retryGroupLookupUntilFound(
        group,
        (gid) => this.#assign(role, gid),
        (why) => this.#report(role, `${ROLE_KEYS[role]}: ${why}`),
      );
      this.#lookups.set(role, { group, stop });
    }
  }

  close(): void {
    for (const { stop } of this.#lookups.values()) stop();
  }

  #assign(role: GroupRole, gid: number | null): void {
    try {
      this.#server.setRoleGroup(role, gid);
      this.#report(role, null);
    } catch (error) {
      const group = this.#lookups.get(role)?.group;
      const whom = group === undefined ? 'the configured groups' : `the group ${group}`;
      this.#report(role, `batond cannot give ${whom} access to the control socket: ${(error as Error).message}`);
    }
  }

  #report(role: GroupRole, problem: string | null): void {
    if (problem === null) this.#problems.delete(role);
    else this.#problems.set(role, problem);
    if (this.#problems.size === 0) this.#alarms.clear('group');
    else this.#alarms.raise('group', { errors: [...this.#problems.values()] });
  }
}
