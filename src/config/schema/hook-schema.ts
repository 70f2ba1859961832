/** Defines the schema of a package's `hooks`. */

import * as z from 'zod';
import { HOOK_STATES, type Hook } from '../../base/model/hook.js';
import { parseDuration } from '../values/duration.js';
import * as field from './value-schemas.js';

const KEEPALIVED_ARGUMENTS = 'a list of INSTANCE or GROUP and a name, such as [INSTANCE, VI_1]';

const timeout = field.parsedString('a duration from 1s to 1h, such as 60s', (text) => {
  const ms = parseDuration(text);
  return ms !== null && ms >= 1000 && ms <= 3_600_000 ? ms : null;
});

export const hookSchema = field.mapping(
  {
    on: field.oneOrMore(field.choice(...HOOK_STATES)).refine((states) => states.length > 0, 'at least one state'),
    command: field.program,
    user: field.userName.optional(),
    timeout: timeout.default(60_000),
    nodes: field
      .oneOrMore(field.name)
      .refine((nodes) => nodes.length > 0, 'at least one node')
      .optional(),
    keepalivedArguments: z
      .array(field.nonEmptyString, KEEPALIVED_ARGUMENTS)
      .refine(([type = '', ...rest]) => ['INSTANCE', 'GROUP'].includes(type) && rest.length === 1, KEEPALIVED_ARGUMENTS)
      .optional(),
  },
  'a hook: a mapping such as { on: active, command: /usr/local/bin/promote }',
);

export function buildHookFromConfig(hook: z.output<typeof hookSchema>): Hook {
  const { on, command, user, nodes, keepalivedArguments } = hook;
  return {
    on: HOOK_STATES.filter((state) => on.includes(state)),
    command,
    ...(user !== undefined && { user }),
    timeoutMs: hook.timeout,
    ...(nodes && { nodes }),
    ...(keepalivedArguments && { keepalivedArguments }),
  };
}
