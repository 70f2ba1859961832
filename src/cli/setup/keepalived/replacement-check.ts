/** Proposes the health check that replaces a script which forces a failover by stopping keepalived. */

import type { NodeFile } from './node-file.js';
import { nodeWithAddress } from './protocol.js';
import type { KeepalivedStatement } from './statement.js';

interface ServiceTest {
  kind: 'http' | 'tcp' | 'process' | 'unit';
  subject: string;
}

/** The usual ways in which such a script tests its service, each with the kind of check that tests the same. */
const TESTS: readonly [kind: ServiceTest['kind'], pattern: RegExp][] = [
  ['http', /\b(?:curl|wget)\b[^|;\n]*?(https?:\/\/(?:localhost|127\.0\.0\.1)\b[\w:/.?=-]*)/g],
  ['tcp', /\b(?:netstat|ss)\b.*\|\s*e?grep\s+(?:-\w+\s+)*["']?:?(\d+)\b/g],
  [
    'tcp',
    /\b(?:lsof\s+-i\s*:|(?:nc|ncat)\s.*(?:localhost|127\.0\.0\.1)\s+|\/dev\/tcp\/(?:localhost|127\.0\.0\.1)\/)(\d+)/g,
  ],
  ['process', /\b(?:ps\s+(?:-\S+\s+)*?-C|pidof|pgrep|killall\s+-0|pkill\s+-0)\s+(?:-[cxsq]+\s+)*["']?(\w[\w.-]*)/g],
  ['process', /\b(?:ps|netstat|ss)\s.*?\|\s*e?grep\s+(?:-[wcqi]+\s+)*["']?([A-Za-z][\w.-]*)/g],
  ['unit', /\bsystemctl\s+(?:-\S+\s+)*(?:is-active|status)\s+(?:-\S+\s+)*(\w[\w.@-]*)/g],
];

/** Returns how the script tests its service, or null if no test is recognized. */
export function findServiceTest(text: string): ServiceTest | null {
  const code = text.replace(/(?:^|\s)#.*/gm, '');
  for (const [kind, pattern] of TESTS) {
    const subject = [...code.matchAll(pattern)].map(([, it]) => it!).find((it) => !/^(?:keepalived|grep$)/.test(it));
    if (subject !== undefined) return { kind, subject };
  }
  return null;
}

/** Returns a check, as YAML, for the service that the script tests. Returns null if no test is recognized. */
export function checkForScript(text: string): string | null {
  const found = findServiceTest(text);
  if (found === null) return null;
  const { kind, subject } = found;
  const test =
    kind === 'unit'
      ? `command: [/bin/systemctl, is-active, --quiet, ${subject}]`
      : `${kind}: ${kind === 'http' ? `'${subject}'` : subject}`;
  return `{ ${test}, required: true }`;
}

/** Returns a check for the port of a `real_server` that is this node itself, and otherwise null. */
export function checkForRealServer(file: NodeFile, { keyword, words }: KeepalivedStatement): string | null {
  const [address, port = ''] = words;
  const isLocal = address === '127.0.0.1' || nodeWithAddress(file.context.cluster, address) === file.node.name;
  return keyword === 'real_server' && isLocal && /^[1-9]\d*$/.test(port) ? `{ tcp: ${port}, required: true }` : null;
}
