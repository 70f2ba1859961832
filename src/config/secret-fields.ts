/**
 * Declares for every key of the configuration file whether its value is secret. `redaction/secrets.ts` masks values according to these
 * tables. They are separate from the schema because the daemon must not load zod; test/config/secret-fields-slow.test.ts walks the
 * schema and fails for each key that is missing here.
 */

import type { CheckKey } from '../base/configured/check-kinds.js';
import type { NotifyDestination } from '../base/model/notification.js';

export type Secrecy =
  /** No part of the value is secret. */
  | 'public'
  /** The whole value is secret. */
  | 'secret'
  /** The value may only be the word `none`. Any other value is a mistake that may hold a secret. */
  | 'only-none'
  /** The value is an SNMP community. It is always masked, but the default community does not count as a password. */
  | 'community'
  /** The value is a URL in which everything but the origin is secret. */
  | 'url'
  /** The value is a URL whose login, query and fragment are secret, as are the tokens in its path. */
  | 'query'
  /** The value is a server address in which the part before `@` is secret. */
  | 'login'
  /** The value is a mapping whose values are all secret. */
  | 'values'
  /** The value holds the parameters of an agent, and `isSecret` decides for each of them. */
  | 'parameters'
  /** The value is a command whose arguments are secret. */
  | 'command'
  /** The value is a command or command line whose arguments are secret, or just the path of a program. */
  | 'program';

/**
 * Describes which parts of a configuration value are secret. The value may be a single value, a mapping, or a list
 * whose items all follow one rule.
 */
export type SecrecyRule = Secrecy | SecrecyRulesByField | [SecrecyRule];

export interface SecrecyRulesByField {
  readonly [key: string]: SecrecyRule;
}

/** This key stands for the names that the user chooses, such as the names of packages. */
export const USER_CHOSEN_KEY_WILDCARD = '(any name)';
/**
 * In a table of secrecy rules, this key holds the rule for a setting's short form, in which a string or list is written
 * instead of a mapping.
 */
export const SHORTHAND_VALUE_RULE_KEY = '(short form)';

function publicFields<const Key extends string>(...keys: Key[]): Record<Key, 'public'> {
  return Object.fromEntries(keys.map((key) => [key, 'public'])) as Record<Key, 'public'>;
}

/** A new transport, or a new field of a transport, does not compile until it is listed here. */
export const TRANSPORT_FIELDS: {
  readonly [To in NotifyDestination as To['kind']]: Readonly<Record<Exclude<keyof To, 'kind'>, Secrecy>>;
} = {
  webhook: {
    secret: 'secret',
    headers: 'values',
    url: 'url',
    proxy: 'login',
    routingKey: 'secret',
    template: 'secret',
    ...publicFields('format', 'contentType'),
  },
  mail: { password: 'secret', server: 'login', ...publicFields('to', 'from', 'user') },
  syslog: publicFields('server', 'facility'),
  snmp: { community: 'community', ...publicFields('host', 'port', 'inform') },
  exec: { command: 'command', user: 'public' },
};

/**
 * Returns which fields of a notification receiver are secret. A key that is secret in any transport is masked in all,
 * because the user may have put it under the wrong transport.
 */
export function receiverSecrecyRules(kind: NotifyDestination['kind']): SecrecyRulesByField {
  const own = TRANSPORT_FIELDS[kind];
  const all = [...Object.values(TRANSPORT_FIELDS), own].flatMap((fields) => Object.entries<Secrecy>(fields));
  return { ...own, ...Object.fromEntries(all.filter(([, secrecy]) => secrecy !== 'public')) };
}

export const NOTIFY_FIELDS: SecrecyRulesByField & Record<NotifyDestination['kind'], SecrecyRule> = {
  webhook: { ...receiverSecrecyRules('webhook'), [SHORTHAND_VALUE_RULE_KEY]: TRANSPORT_FIELDS.webhook.url },
  mail: receiverSecrecyRules('mail'),
  syslog: TRANSPORT_FIELDS.syslog,
  snmp: receiverSecrecyRules('snmp'),
  exec: TRANSPORT_FIELDS.exec.command,
  limit: publicFields('messages', 'per'),
  ...publicFields('user', 'severity', 'events', 'except', 'digest', 'group'),
};

export const FENCE_AGENT_FIELDS: SecrecyRulesByField = {
  parameters: 'parameters',
  command: 'command',
  ...publicFields('agent', 'plugs', 'nodes', 'action', 'unfence', 'cuts', 'timeout'),
};

export const CHECK_FIELDS = {
  http: 'query',
  ...publicFields('dns', 'server', 'interface', 'host', 'nodes'),
  command: 'program',
  ...publicFields('tcp', 'process', 'file', 'noFile', 'every', 'timeout', 'fall', 'rise', 'required', 'leader', 'user'),
  weight: 'public',
  preference: 'public',
} satisfies SecrecyRulesByField & Record<CheckKey, Secrecy>;

export const COPY_FIELDS: SecrecyRulesByField = {
  when: 'program',
  ssh: 'program',
  ...publicFields('path', 'include', 'exclude', 'delete', 'does', 'every', 'at', 'net', 'bandwidth', 'timeout'),
};

export const HOOK_FIELDS: SecrecyRulesByField = {
  command: 'program',
  ...publicFields('on', 'user', 'timeout', 'nodes', 'keepalivedArguments'),
};

const PROVIDER_ADDRESS_FIELDS: SecrecyRulesByField = {
  claim: 'program',
  holder: 'program',
  ...publicFields('address', 'provider', 'ids', 'routeTable', 'environmentFile', 'verifyEvery', 'timeout'),
};

const TIMEOUTS: SecrecyRulesByField = publicFields('timeout', 'startTimeout', 'stopTimeout');
const RESTARTS: SecrecyRulesByField = publicFields('restarts', 'restartWindow');
const MONITORING: SecrecyRulesByField = { ...TIMEOUTS, ...RESTARTS, ...publicFields('every', 'monitorTimeout') };

export const OCF_FIELDS: SecrecyRulesByField = {
  parameters: 'parameters',
  ...publicFields('agent', 'depths'),
  ...MONITORING,
};

const RESOURCE_FIELDS: SecrecyRulesByField = {
  ocf: OCF_FIELDS,
  exec: { start: 'program', stop: 'program', monitor: 'program', ...MONITORING },
  service: {
    command: 'program',
    [SHORTHAND_VALUE_RULE_KEY]: 'program',
    ...publicFields('timeout', 'stopTimeout'),
    ...RESTARTS,
  },
  systemd: { unit: 'public', ...MONITORING },
  script: { path: 'public', ...TIMEOUTS },
  ...publicFields('address', 'net', 'mac', 'source', 'name', 'label', 'hostname', 'route', 'rule'),
  ...publicFields('deferred', 'warm', 'mountPoint', 'reportsWithin', 'user'),
};

const PACKAGE_FIELDS: SecrecyRulesByField = {
  checks: [CHECK_FIELDS],
  reachability: { checks: [CHECK_FIELDS], [SHORTHAND_VALUE_RULE_KEY]: 'public', ...publicFields('ping', 'failover') },
  copy: [COPY_FIELDS],
  hooks: [HOOK_FIELDS],
  providerAddresses: [PROVIDER_ADDRESS_FIELDS],
  resources: [RESOURCE_FIELDS],
  onDrain: 'program',
  drill: publicFields('every', 'within', 'notice', 'stay', 'days', 'hours', 'zone'),
  ...publicFields('nodes', 'failover', 'failback', 'enabled', 'onLeaseLoss', 'movesMax', 'movesWindow'),
  ...publicFields('failbackDelay', 'nodePriorities'),
  ...publicFields('stopAfterMoves', 'priority', 'weight', 'dependsOn', 'excludes', 'exclusive', 'answers'),
  ...publicFields('onFailure', 'forceHalt', 'givesWay', 'drain', 'resetConnections', 'probePort', 'ports'),
};

const NET_FIELDS: SecrecyRulesByField = {
  ...publicFields('heartbeat', 'targets', 'failureDetection', 'mac', 'autoSwitchBack', 'upDelay', 'bondPorts'),
  ...publicFields('flapMax', 'flapWindow', 'announceEvery', 'announceRate', 'probeBeforeClaim', 'relay', 'routed'),
  quality: publicFields('loss', 'latency', 'reportOnly'),
};

const NODE_FIELDS: SecrecyRulesByField = {
  [USER_CHOSEN_KEY_WILDCARD]: publicFields('primary', 'standby', 'address', 'targets'),
  serial: publicFields('device', 'baud'),
  capacity: 'public',
};

/** Each `key` in this table is the path of a key file, which is not secret. */
export const CONFIG_FILE_SECRECY_RULES: SecrecyRulesByField = {
  fenceAgents: [FENCE_AGENT_FIELDS],
  packages: { [USER_CHOSEN_KEY_WILDCARD]: PACKAGE_FIELDS },
  notify: [NOTIFY_FIELDS],
  nets: { [USER_CHOSEN_KEY_WILDCARD]: NET_FIELDS },
  nodes: { [USER_CHOSEN_KEY_WILDCARD]: NODE_FIELDS },
  timing: publicFields('poll', 'pollMisses', 'carrierPoll', 'heartbeat', 'nodeTimeout', 'margin', 'renewLateMax'),
  quorum: {
    arbiter: {
      baton: publicFields('address'),
      etcd: { endpoints: ['url'], ...publicFields('ca', 'cert', 'key') },
      disk: 'public',
    },
    [SHORTHAND_VALUE_RULE_KEY]: 'only-none',
    ...publicFields('onArbiterLoss', 'startWait'),
  },
  onTargetLoss: 'public',
  commandsFrom: 'public',
  watchdog: publicFields('device', 'timeout'),
  log: publicFields('level', 'format', 'file', 'keep'),
  console: publicFields('listen', 'control', 'cert', 'key'),
  ...publicFields('cluster', 'key', 'fence', 'port', 'group', 'readGroup', 'agentGroup', 'record', 'switches'),
};
