/** Translates the TCP connections of a scenario's client into arguments of the prober (prober/connection.c). */

import type { Scenario } from '../scenario/scenario.js';

export function tcpClientArguments({ tcp, sessions = [] }: Scenario['topology']['clients'][string]): string[] {
  return [
    ...tcp.flatMap((address) => ['tcp', address]),
    ...sessions.flatMap(({ to, count, lasts = Infinity }) =>
      Array.from({ length: count }, () => ['session', to, String(lasts)]).flat(),
    ),
  ];
}
