/** Tells batond which user of the web console an operator request comes from. */

import type { Control } from '../../client/control.js';
import type { AccessLevel } from './protocol.js';

export const TOKEN_ROLES = { watch: 'read-only', steer: 'admin' } as const satisfies Record<AccessLevel, string>;

/** What baton has verified about the sender of a request. The name that a user enters is not verified. */
export interface Requester {
  role: (typeof TOKEN_ROLES)[AccessLevel];
  /** The IP address of the client. */
  address: string;
}

export function describeRequester({ role, address }: Requester): string {
  return `web console, ${role} token, from ${address}`;
}

/**
 * Returns a view of the control connection whose operator requests name the requester. The connection is shared with
 * other users and services, so the name is set only while a request is being sent.
 */
export function controlFor(control: Control, requester: Requester): Pick<Control, 'ask' | 'status'> {
  return {
    status: () => control.status(),
    ask: (request) => {
      const before = control.onBehalfOf;
      control.onBehalfOf = describeRequester(requester);
      const answer = control.ask(request);
      control.onBehalfOf = before;
      return answer;
    },
  };
}
