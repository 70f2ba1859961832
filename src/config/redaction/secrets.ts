/**
 * Redacts the configuration's passwords in recordings, archives and replies, and warns if other users can read the
 * file.
 */

import { statSync } from 'node:fs';
import { unescape } from 'node:querystring';
import type { Arbiter, HealthCheck, Cluster, FenceAgent, Package, PackageResource } from '../../base/cluster.js';
import { commandOfCheck, destinationOfCheck } from '../../base/configured/check-kinds.js';
import { fenceAgentName, fenceAgentSecrets } from '../../base/configured/fence-agents.js';
import { programsInStartOrder } from '../../base/configured/package-programs.js';
import {
  REDACTED_PLACEHOLDER,
  holdsCredential,
  isSecret,
  secretValues,
  secretsInUrls,
  secretsInArgument,
  redactUrlQuery,
} from '../../base/configured/secret.js';
import { configuredArbiter } from '../../base/model/arbiter.js';
import { commandOfReceiver, type NotifyDestination } from '../../base/model/notification.js';
import { configuredChecks } from '../configured-checks.js';
import {
  USER_CHOSEN_KEY_WILDCARD,
  CHECK_FIELDS,
  COPY_FIELDS,
  FENCE_AGENT_FIELDS,
  HOOK_FIELDS,
  OCF_FIELDS,
  receiverSecrecyRules,
  SHORTHAND_VALUE_RULE_KEY,
  TRANSPORT_FIELDS,
  type Secrecy,
  type SecrecyRule,
} from '../secret-fields.js';
import { shellWord } from '../shell-quote.js';

/**
 * Returns the configuration with its secrets redacted. The state machine makes the same decisions with it, because no
 * decision depends on what is passed to an agent.
 */
export function withoutSecrets(cluster: Cluster): Cluster {
  const packages = cluster.packages.map((pkg) => ({
    ...redactChecks(pkg),
    ...(pkg.copy && { copy: maskSecrets(pkg.copy, [COPY_FIELDS]) }),
    ...(pkg.hooks && { hooks: maskSecrets(pkg.hooks, [HOOK_FIELDS]) }),
    ...(pkg.onDrain && redactCommands({ onDrain: pkg.onDrain })),
    ...(pkg.providerAddresses && {
      providerAddresses: pkg.providerAddresses.map((it) => ({ ...it, commands: redactCommands(it.commands) })),
    }),
    resources: pkg.resources.map(redactResource),
  }));
  return {
    ...cluster,
    ...(typeof cluster.quorum === 'object' && {
      quorum: maskSecrets(cluster.quorum, { arbiter: { endpoints: ['url'] } }),
    }),
    fenceAgents: cluster.fenceAgents.map(redactFenceAgent),
    packages,
    notify: cluster.notify.map(redactReceiver),
  };
}

function redactFenceAgent(agent: FenceAgent): FenceAgent {
  return { ...agent, run: maskSecrets(agent.run, FENCE_AGENT_FIELDS) };
}

function redactChecks(pkg: Package): Package {
  const { checks, reachability } = pkg;
  const rules = { ...CHECK_FIELDS, url: CHECK_FIELDS.http };
  const redact = <Check extends Pick<HealthCheck, 'target'>>(check: Check): Check => ({
    ...check,
    target: maskSecrets(check.target, rules),
  });
  return {
    ...pkg,
    ...(checks && { checks: checks.map(redact) }),
    ...(reachability?.checks && { reachability: { ...reachability, checks: reachability.checks.map(redact) } }),
  };
}

function redactResource(resource: PackageResource): PackageResource {
  if (resource.kind === 'address') return resource;
  const { commands, ocf } = resource;
  if (ocf) return { ...resource, ocf: maskSecrets(ocf, OCF_FIELDS) };
  return { ...resource, commands: redactCommands(commands) };
}

/** Redacts the arguments of every list among the mapping's values, treating each list as a command. */
export function redactCommands<T extends object>(mapping: T): T {
  const entries = Object.entries(mapping) as [string, unknown][];
  return Object.fromEntries(
    entries.map(([key, value]) => [key, Array.isArray(value) ? redactArguments(value) : value]),
  ) as T;
}

export function redactParameters(parameters: Record<string, string>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(parameters).map(([name, value]) => [
      name,
      holdsCredential(name, String(value)) ? REDACTED_PLACEHOLDER : redactUrlsInText(value),
    ]),
  );
}

/** The value is not a string if the file is invalid. */
const redactUrlsInText = (text: string): string =>
  typeof text === 'string' ? text.replace(/https?:\/\/\S+/g, redactUrlQuery) : text;

/** Redacts all of a command's arguments, because any of them may be a password. */
export function redactArguments([program, ...args]: readonly string[]): string[] {
  return [program!, ...args.map(() => REDACTED_PLACEHOLDER)];
}

function redactReceiver<T extends NotifyDestination>(receiver: T): T {
  return maskSecrets(receiver, receiverSecrecyRules(receiver.kind));
}

/**
 * Returns the value with the parts masked that the rule declares secret. The value may come from an invalid file: if it may hold
 * secrets but does not have the form that the rule describes, all of it is masked.
 */
export function maskSecrets<T>(value: T, rule: SecrecyRule): T {
  if (typeof rule === 'string') return REDACTORS[rule](value as never) as T;
  if (!value || !hasSecrets(rule)) return value;
  if (Array.isArray(rule)) {
    return (
      Array.isArray(value) ? value.map((item: unknown) => maskSecrets(item, rule[0])) : REDACTED_PLACEHOLDER
    ) as T;
  }
  if (typeof value !== 'object' || Array.isArray(value)) {
    return maskSecrets(value, rule[SHORTHAND_VALUE_RULE_KEY] ?? 'secret');
  }
  const entries = Object.entries(value).map(([key, field]: [string, unknown]) => {
    const fieldRule = rule[Object.hasOwn(rule, key) ? key : USER_CHOSEN_KEY_WILDCARD] ?? 'public';
    return [key, maskSecrets(field, fieldRule)];
  });
  return Object.fromEntries(entries) as T;
}

export function hasSecrets(rule: SecrecyRule): boolean {
  return typeof rule === 'string' ? rule !== 'public' : Object.values<SecrecyRule>(rule).some(hasSecrets);
}

const REDACTORS: Readonly<Record<Secrecy, (value: never) => unknown>> = {
  public: (value: unknown) => value,
  secret: () => REDACTED_PLACEHOLDER,
  'only-none': (value: unknown) => (value === 'none' ? value : REDACTED_PLACEHOLDER),
  community: () => REDACTED_PLACEHOLDER,
  url: (url: string | unknown[]) => (Array.isArray(url) ? REDACTED_PLACEHOLDER : redactUrl(url)),
  query: (url?: string) => url && redactUrlQuery(url),
  login: (server: string) => server.replace(/^(\w+:\/\/)?.*@/, `$1${REDACTED_PLACEHOLDER}@`),
  values: (mapping: object) => Object.fromEntries(Object.keys(mapping).map((name) => [name, REDACTED_PLACEHOLDER])),
  parameters: (parameters?: Record<string, string>) => parameters && redactParameters(parameters),
  command: (command?: string[]) => command && redactArguments(command),
  program: (program: string | string[]) =>
    Array.isArray(program) ? redactArguments(program) : redactCommandLine(program),
};

/** A text that is not a path is a command line, whose first word may assign a password to a variable. */
function redactCommandLine(text: string): string {
  if (typeof text !== 'string' || !/^[^/]\S*\s+\S/.test(text)) return text;
  return `${/^[\w.-]+(?=\s)/.exec(text)?.[0] ?? REDACTED_PLACEHOLDER} ${REDACTED_PLACEHOLDER}`;
}

/** Redacts everything in a URL except its origin, because many services put their token in the path. */
function redactUrl(url: string): string {
  if (!URL.canParse(url)) return REDACTED_PLACEHOLDER;
  const { origin, href } = new URL(url);
  return href === `${origin}/` ? url : `${origin}/${REDACTED_PLACEHOLDER}`;
}

/**
 * Returns the arguments that must be masked if a command echoes them. Short ones such as `-v` are left out, because
 * masking them would garble the output.
 */
export function secretArguments(command: readonly string[]): string[] {
  const args = command.slice(1).flatMap((word) => [word, word.slice(word.indexOf('=') + 1)]);
  return [...new Set([...args, ...command.slice(1).flatMap(secretsInArgument)])].filter((word) => word.length >= 4);
}

/**
 * Returns the likely tokens in a URL: the values of query parameters with secret-looking names, and each long random
 * string after the host.
 */
export function findUrlTokens(text: string): string[] {
  const looksSecret = (name: string): boolean => isSecret(name) || /^(?:key|auth|sig|signature)$/i.test(name);
  const named = [...text.matchAll(/[?&]([\w-]+)=([^&#\s]+)/g)].filter(([, name]) => looksSecret(name!));
  const [, afterHost = ''] = /^https?:\/\/[^/?]*(.*)/s.exec(text) ?? [];
  // Lowercase letters joined by hyphens are ordinary text, not a token.
  const long = (afterHost.match(/(?<=[/=:])[\w-]{20,}/g) ?? []).filter((word) => !/^[a-z]+(?:-[a-z]+)+$/.test(word));
  return [...named.map((match) => match[2]!), ...long];
}

/** Returns the secrets that must be masked if a receiver echoes them in an error, with the longest first. */
export function receiverSecrets(to: NotifyDestination): string[] {
  const args = secretArguments(commandOfReceiver(to)?.command ?? []);
  return [...receiverPasswords(to), ...args].sort((a, b) => b.length - a.length);
}

function receiverPasswords(to: NotifyDestination): string[] {
  return Object.entries<Secrecy>(TRANSPORT_FIELDS[to.kind]).flatMap(([key, secrecy]) => {
    const value: unknown = to[key as keyof NotifyDestination];
    return value === undefined ? [] : FIND_PASSWORDS[secrecy](value as never);
  });
}

const inUrl = (url: string): string[] => /^(?:\w+:\/\/)?[^:/]*:([^/]+)@/.exec(url)?.slice(1) ?? [];

const FIND_PASSWORDS: Readonly<Record<Secrecy, (value: never) => string[]>> = {
  public: () => [],
  secret: (secret: string) => [secret],
  'only-none': (value: string) => (value === 'none' ? [] : [value]),
  community: (community: string) => (community === 'public' ? [] : [community]),
  url: (url: string) => [...new Set([...inUrl(url), ...findUrlTokens(url), ...secretsInUrls(url)])],
  query: findUrlTokens,
  login: (server: string) => inUrl(server).flatMap((password) => [password, unescape(password)]),
  values: (mapping: Record<string, string>) => Object.values(mapping),
  parameters: secretValues,
  command: (command: string[]) => command.flatMap(secretsInArgument),
  program: (command: string[]) => command.flatMap(secretsInArgument),
};

export interface SecretFinding {
  severity: 'warning';
  text: string;
  fix: string;
}

/** Lists the recognizable credentials in the configuration, each with a description of what it is for. */
export function listCredentials(cluster: Cluster): { owner: string; secret: string }[] {
  const found: { owner: string; secret: string }[] = [];
  const add = (owner: string, secrets: string[]): void =>
    void found.push(...secrets.map((secret) => ({ owner, secret })));
  // Single-letter options are ignored, because they have too many meanings outside fence commands.
  const inCommand = (command: string[] = []): string[] =>
    command.map((word) => (/^-\w$/.test(word) ? '' : word)).flatMap(secretsInArgument);
  for (const agent of cluster.fenceAgents) add(fenceAgentName(agent), fenceAgentSecrets(agent));
  for (const pkg of cluster.packages) {
    for (const { name, ocf, commands } of programsInStartOrder(pkg)) {
      add(name, ocf ? secretValues(ocf.parameters) : Object.values(commands).flatMap(inCommand));
    }
    for (const { target } of configuredChecks(pkg)) {
      const destination = destinationOfCheck(target);
      if (destination && 'url' in destination) add(`a health check of ${pkg.name}`, secretsInUrls(destination.url));
      add(`a health check of ${pkg.name}`, inCommand(commandOfCheck(target)?.command));
    }
    add(`the onDrain command of ${pkg.name}`, inCommand(pkg.onDrain));
    for (const { command } of pkg.hooks ?? []) add(`a hook of ${pkg.name}`, inCommand(command));
    for (const { commands } of pkg.providerAddresses ?? []) {
      add(`a provider command of ${pkg.name}`, Object.values(commands).flatMap(inCommand));
    }
    for (const { ssh, when } of pkg.copy ?? []) add(`a copy job of ${pkg.name}`, [ssh, when].flatMap(inCommand));
  }
  for (const to of cluster.notify) add(`${to.kind} notifications`, receiverPasswords(to));
  const arbiter = configuredArbiter(cluster);
  if (arbiter !== undefined) add(arbiter.kind, arbiterPasswords(arbiter));
  return found;
}

function arbiterPasswords(arbiter: Arbiter): string[] {
  switch (arbiter.kind) {
    case 'etcd':
      return arbiter.endpoints.flatMap(secretsInUrls);
    case 'disk':
    case 'baton':
      return [];
  }
}

/** Warns if the configuration file contains a password and is readable by all users, or by a group other than root's. */
export function checkWorldReadableSecrets(path: string, cluster: Cluster): SecretFinding[] {
  const owners = new Set(listCredentials(cluster).map(({ owner }) => owner));
  if (owners.size === 0) return [];
  const { mode = 0, uid, gid } = statSync(path, { throwIfNoEntry: false }) ?? {};
  const [byOthers, byGroup] = [(mode & 0o004) !== 0, (mode & 0o040) !== 0 && uid === 0 && gid !== 0];
  if (!byOthers && !byGroup) return [];
  const text = `${path} is readable by ${byOthers ? 'all users' : `group ${gid}`} and contains the password for ${[...owners].join(', ')}`;
  return [{ severity: 'warning', text, fix: `run: chmod ${byGroup ? 'go' : 'o'}= ${shellWord(path)}` }];
}
