/**
 * Checks that `status`, `what-if` and `audit` predict what really happens when the active node of a package loses
 * power.
 *
 * In CI, test/simulation/what-if/what-if-slow.test.ts covers this feature.
 * @module-tag release
 */

import { describe, expect, it } from 'vitest';
import { parseFault } from '../../../drivers/scenario/scenario.js';
import { formatWhatIfPrediction } from '../../../src/cli/output/prediction-text.js';
import { noHealthyStandbyWarnings } from '../../../src/render/diagnosis/standby-findings.js';
import { colorizerFor } from '../../../src/render/text/colors.js';
import { runAuditCase } from '../../../src/simulation/what-if/audit-case.js';
import { listComponents } from '../../../src/simulation/what-if/components.js';
import { findSinglePointsOfFailure } from '../../../src/simulation/what-if/finding.js';
import { predictFaultImpact } from '../../../src/simulation/what-if/prediction.js';
import { buildWhatIfScenario } from '../../../src/simulation/what-if/simulation-run.js';
import { whatIfInputFromStatus, type WhatIfSituation } from '../../../src/simulation/what-if/situation.js';
import { collectAuditWarnings } from '../../../src/simulation/what-if/warnings.js';
import { buildLab } from '../../kit/simulator.js';
import { sampleSituation } from './sample.js';

const ADDRESS = '10.77.0.100';
const NODES = ['alpha', 'beta', 'gamma'];
const SERVICE = '{ service: { command: [/lab/program], restarts: 0 } }, ';

const check = (port: number, more = ''): string => `{ tcp: ${port}, every: 200ms, timeout: 100ms${more} }`;
const CHECKS = `checks: [${check(80)}, ${check(5432, ', required: true')}]`;
const LEADER = `checks: [${check(8008, ', leader: true')}, ${check(5432, ', required: true')}]`;

const fileWith = (keys: string, programs = ''): string => `
cluster: shop
key: /etc/baton/cluster.key
nets: { public: { heartbeat: public } }
nodes:
${NODES.map((node, i) => `  ${node}: { public: { primary: eth0, address: 10.77.0.${i + 1}/24 } }`).join('\n')}
packages: { web: { ${keys}, resources: [${programs}{ address: ${ADDRESS}, net: public }] } }
`;

/** Runs a cluster through these faults, collects all predictions, and then really cuts the active node's power. */
async function compare(file: string, faults: readonly string[], waitMs = 3000) {
  const wait = (ms: number) => lab.runUntil(lab.now() + ms);
  const lab = await buildLab(buildWhatIfScenario(sampleSituation(file), []).scenario, { seed: 7 });
  for (const node of NODES) await lab.startDaemon(node);
  await wait(4000);
  for (const fault of faults) {
    await (fault.startsWith('heal ') ? lab.clearFault(parseFault(fault.slice(5))) : lab.injectFault(parseFault(fault)));
    await wait(waitMs);
  }
  const status = (await lab.status('gamma'))!;
  const holder = lab.currentOwner(ADDRESS)!;
  await lab.injectFault(parseFault(`power-off ${holder}`));
  await wait(8000);
  const real = lab.currentOwner(ADDRESS);
  const live = whatIfInputFromStatus(file, 'cluster.yaml', status);
  return { real, warning: noHealthyStandbyWarnings(status.packages[0]!).join(), ...(await forecast(live, holder)) };
}

async function forecast(live: WhatIfSituation, holder: string) {
  const faults = [`power-off ${holder}`];
  const prediction = await predictFaultImpact(live, [{ at: 0, fault: faults[0]! }], { rehearsals: 1 });
  const parts = listComponents(live).filter(({ kind, name }) => kind === 'node' && name === holder);
  const caseResult = await runAuditCase(live, { parts, faults });
  const findings = findSinglePointsOfFailure(live, [caseResult]).filter(({ kind }) => kind === 'node');
  return {
    prediction,
    trial: caseResult,
    fixes: findings.map(({ cure }) => cure).join(),
    cautions: collectAuditWarnings(live, []).join('\n'),
  };
}

interface Case {
  name: string;
  file: string;
  faults: string[];
  /** How long the cluster runs after each fault. */
  waitMs?: number;
  /** The node that takes over. */
  next: string | null;
  warning: RegExp;
  fix?: RegExp;
}

const PAIR = 'nodes: [alpha, beta]';
const ALL = 'nodes: [alpha, beta, gamma]';
const CASES: Case[] = [
  {
    name: 'the standby fails only the optional check',
    file: fileWith(`${PAIR}, ${CHECKS}`),
    faults: ['service-off beta web 1'],
    next: 'beta',
    warning: /would fail over to an unhealthy node/,
    fix: /Repair beta, where the service/,
  },
  {
    name: 'the standby fails the required check',
    file: fileWith(`${PAIR}, ${CHECKS}`),
    faults: ['service-off beta web 2'],
    next: null,
    warning: /would stay down.*required health check/,
    fix: /Repair beta/,
  },
  {
    name: 'one standby fails the required check, and the other one the optional check',
    file: fileWith(`${ALL}, ${CHECKS}`),
    faults: ['service-off beta web 2', 'service-off gamma web 1'],
    next: 'gamma',
    warning: /would fail over to an unhealthy node.*gamma/,
    fix: /Repair gamma, where the service/,
  },
  {
    name: 'the standby fails a required check that is slow to notice',
    file: fileWith(`${PAIR}, checks: [{ tcp: 5432, required: true, fall: 5 }]`),
    faults: ['service-off beta web'],
    waitMs: 12_000,
    next: null,
    warning: /would stay down/,
    fix: /Repair beta/,
  },
  {
    name: 'the preferred standby is banned',
    file: fileWith(`${ALL}, exclusive: false`, SERVICE),
    faults: ['program-die alpha web 1'],
    next: 'gamma',
    warning: /^$/,
  },
  {
    name: 'the only standby is banned',
    file: fileWith(`${PAIR}, exclusive: false`, SERVICE),
    faults: ['program-die alpha web 1'],
    next: 'alpha',
    warning: /would fail over to an unhealthy node/,
  },
  {
    name: 'stopAfterMoves is reached',
    file: fileWith(`${PAIR}, ${CHECKS}, stopAfterMoves: 1`),
    faults: ['service-off alpha web', 'heal service-off alpha web'],
    next: null,
    warning: /would stay down.*stopAfterMoves/,
    fix: /reset-failed web/,
  },
  {
    name: 'stopAfterMoves allows one more failover',
    file: fileWith(`${PAIR}, ${CHECKS}, stopAfterMoves: 2`),
    faults: ['service-off alpha web', 'heal service-off alpha web'],
    next: 'alpha',
    warning: /^$/,
  },
  {
    name: 'the only replica of a leader fails a required check',
    file: fileWith(`${PAIR}, ${LEADER}`),
    faults: ['service-off beta web'],
    next: null,
    warning: /would stay down/,
    fix: /Repair beta/,
  },
];

describe('predictions for a failure of the active node', () => {
  it.each(CASES)(
    'status, what-if and audit predict the real failover when $name',
    async ({ file, faults, waitMs, next, warning, fix = /^$/ }) => {
      const found = await compare(file, faults, waitMs);
      expect(found.real).toBe(next);
      expect(found.warning).toMatch(warning);
      expect(found.prediction.differs).toEqual([]);
      expect(found.prediction.drill.failures).toEqual([]);
      expect(found.prediction.packages).toMatchObject([{ after: [next] }]);
      expect(found.prediction.packages[0]!.needsElection).toBeUndefined();
      expect(found.trial.effects).toMatchObject([{ after: next }]);
      expect(found.fixes).toMatch(fix);
    },
  );

  it("the predicted failover depends on the service's own leader election if the active node runs its leader and a replica works", async () => {
    const found = await compare(fileWith(`${PAIR}, ${LEADER}`), ['service-off beta web 1']);
    expect([found.real, found.warning, found.fixes]).toEqual([null, '', '']);
    expect(found.prediction.packages).toMatchObject([{ before: 'alpha', needsElection: true }]);
    expect(found.trial.effects).toMatchObject([{ needsElection: true }]);
    const text = formatWhatIfPrediction(found.prediction, colorizerFor({ isTTY: false })).join('\n');
    expect(text).toContain('stays down until that software elects another node');
    expect(found.cautions).toContain('web runs on the node that other software');
    expect(found.cautions).not.toContain('is failing on beta');
  });

  it("a prediction from a configuration file depends on the service's own leader election if its leader dies, but not if a replica dies", async () => {
    const planned = sampleSituation(fileWith(`${PAIR}, ${LEADER}`));
    expect((await forecast(planned, 'alpha')).prediction.packages).toMatchObject([{ needsElection: true }]);
    const [unaffected] = (await forecast(planned, 'beta')).prediction.packages;
    expect([unaffected!.after, unaffected!.needsElection]).toEqual([['alpha'], undefined]);
  });
});
