/** Audits the edits of the guide, each against the file before it. The first file is the one that `init` and `join` write. */

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parseDocument } from 'yaml';
import { addNodeToConfig, addNodeToPackages, setTieBreakerInConfig } from '../../../src/cli/setup/draft.js';
import { draftFirstPackage } from '../../../src/cli/setup/init-draft.js';
import type { DiscoveredNet } from '../../../src/cli/setup/survey.js';
import { parseCluster } from '../../../src/config/parse.js';
import { summarizeVerdict } from '../../../src/simulation/what-if/acceptance/summary.js';
import { runJudgedAudit } from '../../../src/simulation/what-if/acceptance/verdict.js';
import { createCaseSimulator } from '../../../src/simulation/what-if/audit.js';
import { sampleSituation } from './sample.js';

function quickStart(pauseCause: 'virtual-machine' | null): string {
  const [alpha, beta] = [1, 2].map((number): DiscoveredNet => ({
    primary: 'eth0',
    standby: [],
    addresses: [
      { family: 4, address: `10.77.0.${number}`, prefixLength: 24 },
      { family: 6, address: `fd77::${number}`, prefixLength: 64 },
    ],
    gateway: '10.77.0.254',
    notes: [],
  }));
  const single = draftFirstPackage({ cluster: 'shop', key: '/key', node: 'alpha', pauseCause }, [alpha!], {
    addresses: [{ address: '10.77.0.100', net: alpha! }],
    checks: [{ http: 'http://127.0.0.1/health' }],
  });
  const cluster = parseCluster(single);
  const { text } = addNodeToConfig(single, cluster, 'beta', { nets: [beta!], notes: [] })!;
  return addNodeToPackages(text, cluster.packages, 'beta', pauseCause);
}

/** Sets each key, or deletes it if its value is undefined. */
function edited(text: string, changes: Record<string, unknown>): string {
  const file = parseDocument(text);
  for (const [path, value] of Object.entries(changes)) {
    if (value === undefined) file.deleteIn(path.split('.'));
    else file.setIn(path.split('.'), value);
  }
  return String(file);
}

const ON_VM = quickStart('virtual-machine');
const ON_HARDWARE = quickStart(null);
const PREFER_BETA = { 'packages.vip.nodes': ['beta', 'alpha'] };
const withTieBreaker = (text: string) => setTieBreakerInConfig(text, '10.77.0.9');

const SECOND_ADDRESS = edited(ON_VM, { 'packages.vip.resources.1': { address: '10.77.0.101', net: 'public' } });
const IPV6 = edited(SECOND_ADDRESS, { 'packages.vip.resources.2': { address: 'fd77::100', net: 'public' } });
const CHECK = edited(IPV6, { 'packages.vip.checks.1': { process: 'haproxy' } });
const FAILBACK = edited(CHECK, { 'packages.vip.failback': 'automatic', 'packages.vip.failbackDelay': '5s' });
const DRAIN = edited(FAILBACK, { 'packages.vip.drain': '30s' });
const TIE_BREAKER = withTieBreaker(DRAIN);
const ONE_STANDBY = edited(TIE_BREAKER, { 'nodes.alpha.public.standby': ['eth1'] });
const STANDBY = edited(ONE_STANDBY, { 'nodes.beta.public.standby': ['eth1'] });
const CABLE = edited(STANDBY, {
  'nets.private': { heartbeat: 'private' },
  'nodes.alpha.private': { primary: 'eth2', address: '10.78.0.1/24' },
  'nodes.beta.private': { primary: 'eth2', address: '10.78.0.2/24' },
});

const LIMITS_MS = ['README.md', 'docs/guide/scenarios.md'].flatMap((page) =>
  [...readFileSync(page, 'utf8').matchAll(/baton audit .*--max-downtime (\d+)s/g)].map(
    ([, seconds]) => 1000 * Number(seconds),
  ),
);

let simulations = 0;
const OPTIONS = { double: false, jobs: 1, onTried: (done: number) => void (simulations = done) };
/** The tests share their results, because most files occur in two of them. */
const simulate = createCaseSimulator(OPTIONS);

async function audit(file: string, old: string, maxDowntimeMs?: number) {
  const criteria = {
    against: { path: 'old.yaml', situation: sampleSituation(old) },
    ...(maxDowntimeMs && { maxDowntimeMs }),
  };
  const { verdict, tried } = await runJudgedAudit(sampleSituation(file), criteria, OPTIONS, simulate);
  const { failures, notes } = summarizeVerdict(verdict)!;
  return { isAccepted: verdict.isAccepted, tried, failures: failures.join('\n'), notes: notes.join('\n') };
}

test('an audit of a file against itself runs each simulation once, whatever its comments are', async () => {
  const { isAccepted, tried } = await audit(ON_VM, `# A comment\n${ON_VM}`);
  expect([isAccepted, simulations]).toEqual([true, tried]);
});

const NOTHING = /^$/;
const EDITS = [
  { edit: 'preferring the identical server', file: edited(ON_VM, PREFER_BETA), old: ON_VM, isInCi: true },
  {
    edit: 'removing the only check',
    file: edited(ON_VM, { 'packages.vip.checks': undefined }),
    old: ON_VM,
    fails: /No health check/,
    isInCi: true,
  },
  {
    edit: 'adding the first check',
    file: ON_VM,
    old: edited(ON_VM, { 'packages.vip.checks': undefined }),
    notes: /^service-off .* no fault of this kind/,
  },
  { edit: 'adding a second address', file: SECOND_ADDRESS, old: ON_VM },
  { edit: 'removing that address', file: ON_VM, old: SECOND_ADDRESS, notes: /10\.77\.0\.101 was removed/ },
  { edit: 'adding IPv6', file: IPV6, old: SECOND_ADDRESS },
  { edit: 'adding a check', file: CHECK, old: IPV6 },
  { edit: 'failing back to a preferred server', file: FAILBACK, old: CHECK },
  { edit: 'adding drain', file: DRAIN, old: FAILBACK },
  { edit: 'adding a tie-breaker', file: TIE_BREAKER, old: DRAIN, notes: /^Trade-off: drop in alpha/ },
  {
    edit: 'adding a tie-breaker with the default timing',
    file: withTieBreaker(ON_HARDWARE),
    old: ON_HARDWARE,
    notes: /^Trade-off: drop in alpha/,
  },
  { edit: 'adding a standby interface', file: STANDBY, old: TIE_BREAKER },
  { edit: 'adding a heartbeat cable', file: CABLE, old: STANDBY },
  { edit: 'removing the tie-breaker', file: DRAIN, old: TIE_BREAKER, fails: /split brain/ },
  { edit: 'removing the standby interface', file: TIE_BREAKER, old: STANDBY, fails: /cut alpha.eth0/ },
  {
    edit: 'preferring a server without the standby interface',
    file: edited(ONE_STANDBY, PREFER_BETA),
    old: ONE_STANDBY,
    fails: /cut beta.eth0/,
  },
];

for (const { edit, file, old, fails, notes = NOTHING, isInCi } of EDITS) {
  test(`${edit} ${fails ? 'fails' : 'passes'}`, { tags: isInCi ? [] : ['release'] }, async () => {
    const result = await audit(file, old);
    expect(result.failures).toMatch(fails ?? NOTHING);
    expect(result.notes).toMatch(notes);
    expect(result.isAccepted).toBe(fails === undefined);
  });
}

test('the limit applies to a trade-off too', { tags: 'release' }, async () => {
  expect((await audit(TIE_BREAKER, DRAIN, 6500)).failures).toMatch(/^drop in alpha.* exceeds the limit/);
});

test('a trade-off that costs more than three of the old timeouts fails', { tags: 'release' }, async () => {
  expect((await audit(TIE_BREAKER, ON_HARDWARE)).failures).toMatch(/^drop in alpha/m);
});

test.each([
  { timing: 'for virtual machines', file: ON_VM },
  { timing: 'by default', file: ON_HARDWARE },
])(
  "the manual's limit accepts the unedited quick start, with the timing $timing",
  { tags: 'release' },
  async ({ file }) => {
    expect(LIMITS_MS).toHaveLength(3);
    expect(await audit(file, file, Math.min(...LIMITS_MS))).toMatchObject({ isAccepted: true, failures: '' });
  },
);
