/** Defines the keepalived configurations that are compared with their import, and the faults that each goes through. */

import type { Action, NodeName } from './pair.js';

export interface Step {
  actions: Action[];
  /** The nodes on which keepalived has at least one virtual IP after the step. */
  holders: NodeName[];
  /** The least time that must pass before a virtual IP changes its node. */
  notBeforeMs?: number;
  /** If baton must move before `notBeforeMs`, the heading in docs/reference/keepalived-differences.md that says why. */
  batonSkipsWait?: string;
  /** The starting nodes whose first notification may have another priority, and the heading that says why. */
  earlyWeights?: { nodes: NodeName[]; heading: string };
}

export interface ComparisonCase {
  keepalivedConf: (node: NodeName) => string;
  steps: Step[];
}

const step = (actions: Action | Action[], ...holders: NodeName[]): Step => ({ actions: [actions].flat(), holders });

const GLOBALS = 'global_defs {\n  script_user root\n  enable_script_security\n}\n';

/** Returns a VRRP instance with the virtual IP 10.77.0.ID, unless `address` replaces it. */
function instance(name: string, id: number, lines: string[], address = `10.77.0.${id}/24`): string {
  const body = [
    `interface ${address.startsWith('10.77.') ? 'eth0' : 'eth1'}`,
    `virtual_router_id ${id}`,
    'advert_int 1',
    ...lines,
    `virtual_ipaddress {\n    ${address}\n  }`,
    'notify SCRIPTS/notify',
  ];
  return `vrrp_instance ${name} {\n  ${body.join('\n  ')}\n}\n`;
}

function script(name: string, ...lines: string[]): string {
  const body = [`script "SCRIPTS/track ${name}"`, 'interval 1', 'fall 2', 'rise 2', ...lines];
  return `vrrp_script ${name} {\n  ${body.join('\n  ')}\n}\n`;
}

const block = (keyword: string, ...names: string[]): string => `${keyword} {\n    ${names.join('\n    ')}\n  }`;
const backup = (isPreferred: boolean): string[] => ['state BACKUP', `priority ${isPreferred ? 150 : 100}`];
const masterOrBackup = (isPreferred: boolean): string[] =>
  isPreferred ? ['state MASTER', 'priority 150'] : backup(false);
const START = step(['start alpha', 'start beta'], 'alpha');
const withEarlyWeights = (given: Step, ...nodes: NodeName[]): Step => ({
  ...given,
  earlyWeights: { nodes, heading: 'The first priority may already include weights' },
});

export const CASES: Record<string, ComparisonCase> = {
  preemption: {
    keepalivedConf: (node) =>
      GLOBALS +
      instance(
        'VI_1',
        100,
        [
          ...masterOrBackup(node === 'alpha'),
          ...['master', 'backup', 'fault', 'stop'].map(
            (state) => `notify_${state} "SCRIPTS/notify role VI_1 ${state}"`,
          ),
        ],
        '10.77.0.100/24 dev eth0 label eth0:1',
      ),
    steps: [
      START,
      step('stop alpha', 'beta'),
      step('start alpha', 'alpha'),
      step('power-off alpha', 'beta'),
      step('power-on alpha', 'alpha'),
      step('cut alpha eth0', 'beta'),
      step('reconnect alpha eth0', 'alpha'),
      step('stop beta', 'alpha'),
      step('start beta', 'alpha'),
    ],
  },
  nopreempt: {
    keepalivedConf: (node) => GLOBALS + instance('VI_1', 100, [...backup(node === 'alpha'), 'nopreempt']),
    steps: [
      START,
      step('power-off alpha', 'beta'),
      step('power-on alpha', 'beta'),
      step('cut beta eth0', 'alpha'),
      step('reconnect beta eth0', 'alpha'),
      step('stop alpha', 'beta'),
      step('start alpha', 'beta'),
    ],
  },
  'nopreempt-master': {
    keepalivedConf: (node) => GLOBALS + instance('VI_1', 100, [...masterOrBackup(node === 'alpha'), 'nopreempt']),
    steps: [
      START,
      step('stop alpha', 'beta'),
      step('start alpha', 'alpha'),
      step('cut alpha eth0', 'beta'),
      step('reconnect alpha eth0', 'alpha'),
    ],
  },
  'preempt-delay': {
    keepalivedConf: (node) => GLOBALS + instance('VI_1', 100, [...backup(node === 'alpha'), 'preempt_delay 12']),
    steps: [
      START,
      step('power-off alpha', 'beta'),
      { ...step('power-on alpha', 'alpha'), notBeforeMs: 12_000 },
      step('cut alpha eth0', 'beta'),
      { ...step('reconnect alpha eth0', 'alpha'), notBeforeMs: 12_000 },
    ],
  },
  'weight-delay': {
    keepalivedConf: (node) =>
      GLOBALS +
      script('web', 'weight -60') +
      instance('VI_1', 100, [...backup(node === 'alpha'), 'preempt_delay 15', block('track_script', 'web')]),
    steps: [
      START,
      {
        ...step('fail alpha web', 'beta'),
        notBeforeMs: 15_000,
        batonSkipsWait: 'A failing weighted script does not wait for `preempt_delay`',
      },
      { ...step('recover alpha web', 'alpha'), notBeforeMs: 15_000 },
    ],
  },
  script: {
    keepalivedConf: (node) =>
      GLOBALS + script('web') + instance('VI_1', 100, [...backup(node === 'alpha'), block('track_script', 'web')]),
    steps: [
      START,
      step('fail alpha web', 'beta'),
      step('recover alpha web', 'alpha'),
      step('fail beta web', 'alpha'),
      step('fail alpha web'),
      step('recover beta web', 'beta'),
      step('stop alpha', 'beta'),
      step('start alpha', 'beta'),
      step('recover alpha web', 'alpha'),
    ],
  },
  weight: {
    keepalivedConf: (node) =>
      GLOBALS +
      script('web', 'weight 2') +
      instance('VI_1', 100, ['state BACKUP', `priority ${node === 'alpha' ? 101 : 100}`, block('track_script', 'web')]),
    steps: [
      withEarlyWeights(START, 'alpha', 'beta'),
      step('fail alpha web', 'beta'),
      step('fail beta web', 'alpha'),
      step('recover beta web', 'beta'),
      step('power-off beta', 'alpha'),
      withEarlyWeights(step('power-on beta', 'beta'), 'beta'),
      step('recover alpha web', 'alpha'),
    ],
  },
  weights: {
    keepalivedConf: (node) =>
      GLOBALS +
      script('web', 'weight -30') +
      script('cache', 'weight -30') +
      script('mail', 'weight 20') +
      instance('VI_1', 100, [
        ...backup(node === 'alpha'),
        block('track_script', 'web', 'cache', ...(node === 'beta' ? ['mail weight 5'] : [])),
      ]),
    steps: [
      withEarlyWeights(START, 'alpha', 'beta'),
      step('fail alpha web', 'alpha'),
      step('fail alpha cache', 'beta'),
      step('fail beta mail', 'beta'),
      step('fail beta web', 'alpha'),
      step('recover beta web', 'beta'),
      step('recover alpha cache', 'alpha'),
    ],
  },
  'track-interface': {
    keepalivedConf: (node) =>
      GLOBALS + instance('VI_1', 100, [...backup(node === 'alpha'), block('track_interface', 'eth2')]),
    steps: [
      START,
      step('cut alpha eth2', 'beta'),
      step('cut beta eth2'),
      step('reconnect beta eth2', 'beta'),
      step('reconnect alpha eth2', 'alpha'),
    ],
  },
  'sync-group': {
    keepalivedConf: (node) =>
      `${GLOBALS}vrrp_sync_group router {\n  ${block('group', 'outside', 'inside')}\n  notify SCRIPTS/notify\n}\n` +
      instance('outside', 100, backup(node === 'alpha')) +
      instance('inside', 101, backup(node === 'alpha'), '10.78.0.101/24'),
    steps: [
      START,
      step('cut alpha eth1', 'beta'),
      step('reconnect alpha eth1', 'alpha'),
      step('power-off alpha', 'beta'),
      step('power-on alpha', 'alpha'),
      step('stop alpha', 'beta'),
    ],
  },
  'active-active': {
    keepalivedConf: (node) =>
      GLOBALS +
      instance('VI_1', 100, masterOrBackup(node === 'alpha')) +
      instance('VI_2', 101, masterOrBackup(node === 'beta')),
    steps: [
      step('start alpha', 'alpha'),
      step('start beta', 'alpha', 'beta'),
      step('power-off beta', 'alpha'),
      step('power-on beta', 'alpha', 'beta'),
      step('stop alpha', 'beta'),
      step('start alpha', 'alpha', 'beta'),
      step('cut beta eth0', 'alpha'),
      step('reconnect beta eth0', 'alpha', 'beta'),
    ],
  },
};
