/** Keeps the reference page of alarms in step with the code. To regenerate alarms.md, run this file with `--update`. */

import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { expect, test } from 'vitest';
import { ALARM_GROUPS, CATALOG } from '../../../src/render/alarm/catalog.js';
import { DOCTOR_HINT } from '../../../src/render/alarm/entry.js';
import type { AlarmEntry } from '../../../src/render/alarm/entry.js';

const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

const INTRODUCTION = `# Alarms

<!-- Generated from src/render/alarm/catalog/. To update this page, run: npx vitest run test/render/alarm/reference --update -->

This page lists every alarm that baton can raise, with its meaning, its effect on clients and what to do. Look up an alarm by the code
that \`baton status\` shows in brackets after it. Some warnings, such as a failed interface whose standby has taken over, are not alarms and
have no code. For those, or to start from a symptom, see [Troubleshooting](../operating/troubleshooting.md).

An alarm stays active for as long as its cause lasts, and you do not need to acknowledge it. Each node raises its own alarms, so "this
node" means the node that shows the alarm. The [event log](events.md) records when each alarm began and ended. In scripts, match the
code (\`what\` in JSON), because the text may change between releases. In the commands below, replace PACKAGE, NODE, NIC and UNIT with your own names.

## Fields

\`baton status --json\` and the [client API](client-api.md) report each alarm with these fields.

| Field | Meaning |
| --- | --- |
| \`what\` | The code. |
| \`since\` | When the alarm was raised. |
| \`about\` | The \`package\`, \`program\`, other \`node\`, network (\`net\`), interface (\`nic\`) or \`address\` that the alarm is about, where they apply. |
| \`details\` | The other facts that the text states. They depend on the code. |
| \`text\` | The message, including any advice. |
| \`statement\` | The message without its advice. It is absent if there is no advice. |
| \`command\` | The shell command with which the message ends, if it does. |

## Severity

The severity of an alarm depends on its effect at that moment, so the same alarm can be a warning at one time and critical at another.

| Severity | Meaning |
| --- | --- |
| critical | Clients are affected, or split brain or data corruption is possible. |
| warning | baton has absorbed the fault. Clients are served, but the cluster may not survive another fault. |

A package is **down** whenever clients cannot use it, even if its virtual IP is still assigned to a node: for example, when its health
check fails on the active node. A package that an operator has stopped is not a fault. A node without a quorum reports its packages as
**unknown** if the nodes that it cannot reach might be serving them, and treats that as critical.

On a server that has no packages, the server's own addresses count as the service. An alarm about its interfaces is critical while a
network has no working interface.
`;

function severityOf({ danger, withoutPackages, isAboutPackage, explains }: AlarmEntry): string {
  const isAlwaysCritical = withoutPackages === undefined || withoutPackages.danger !== undefined;
  if (danger !== undefined) return isAlwaysCritical ? 'Always critical.' : 'Critical if the cluster has packages.';
  if (isAboutPackage) return 'Critical while clients of the package are affected, and otherwise a warning.';
  return explains === undefined
    ? 'Warning.'
    : 'Critical while clients are affected by this kind of fault, and otherwise a warning.';
}

function section([code, entry]: [string, AlarmEntry]): string {
  const pageTitle = /^# (.*)/.exec(read(entry.page))![1]!;
  return `### ${code}

**${entry.title}.** ${entry.meaning}

- **Effect on clients:** ${entry.effect}
- **What to do:** ${entry.action}${entry.suggestsDoctor ? ` ${DOCTOR_HINT}` : ''}
- **Severity:** ${severityOf(entry)}
- **See also:** [${pageTitle}](${posix.relative('docs/reference', entry.page)})
`;
}

test('docs/reference/alarms.md matches the catalog', async () => {
  const groups = Object.entries(ALARM_GROUPS).map(([heading, entries]) =>
    [`## ${heading}\n`, ...Object.entries(entries).map(section)].join('\n'),
  );
  await expect([INTRODUCTION, ...groups].join('\n')).toMatchFileSnapshot('../../../docs/reference/alarms.md');
});

test('every alarm is in exactly one group', () => {
  const grouped = Object.values(ALARM_GROUPS).flatMap((entries) => Object.keys(entries));
  expect(grouped.sort()).toEqual(Object.keys(CATALOG).sort());
});
