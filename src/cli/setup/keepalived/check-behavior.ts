/** Tells the simulator, which runs no script, how the checks of an imported package behave. The scripts' text is the only evidence. */

import type { Cluster, HealthCheck, Package } from '../../../base/cluster.js';
import { hooksOnNode } from '../../../base/model/hook.js';
import { checkRunsOn } from '../../../core/health/checks/check.js';
import type { QuestionedPackage } from '../../../simulation/what-if/questions.js';
import type { ImportHost } from './host.js';
import { findMentionsOfOtherNode } from './node-addresses.js';
import { findServiceTest } from './replacement-check.js';
import { findUnreadScript, readScripts } from './script-text.js';
import { stopsKeepalived } from './scripts.js';
import { findServiceCommands, type ServiceCommand } from './service-commands.js';

/** A check of a service that the hooks run only on the active node. */
export interface ActiveOnlyCheck {
  node: string;
  nth: number;
  /** The hook's command that stops the service on a standby node, or else the one that starts it on the active node. */
  command: ServiceCommand;
  /** Whether the check names the service. Otherwise it tests a port, or something that the import does not recognize. */
  isNamed: boolean;
}

export interface CheckBehavior extends QuestionedPackage {
  activeOnlyChecks: ActiveOnlyCheck[];
  /** Whether a check stops keepalived when its service dies, so that its exit code is unknown. */
  hasStoppingCheck: boolean;
  /** A script whose effect on the checks is unknown, because it cannot be read. */
  unreadScript: string | undefined;
}

/** The services whose unit and process have different names, after `stemOf` has shortened them. */
const SAME_SERVICE = new Map([
  ['mariadb', 'mysql'],
  ['postgresql', 'postgres'],
  ['bind', 'name'],
  ['http', 'apache'],
]);

export function describeChecks(cluster: Cluster, pkg: Package, host: ImportHost): CheckBehavior {
  const numbered = (pkg.checks ?? []).map((check, i) => ({ check, nth: i + 1 }));
  const ofService = numbered.filter(({ check }) => isOfService(check));
  const failing = ofService.filter(({ check }) => !stopsKeepalived(host, commandOf(check).join(' ')));
  // For a router, the tracked uplink is the service.
  const ofUplink = numbered.filter(({ check }) => check.target.kind === 'interface' && check.weight !== undefined);
  const nodes = cluster.nodes.filter(({ name }) => pkg.nodes.includes(name));
  const on = (node: string): typeof numbered => ofService.filter(({ check }) => checkRunsOn(check, node));
  const commands = ofService.flatMap(({ check: { target } }) => (target.kind === 'command' ? [target.command] : []));
  if (ofService.length > 0) commands.push(...(pkg.hooks ?? []).map(({ command }) => command));
  return {
    pkg,
    unreadScript: commands.flatMap((command) => findUnreadScript(host, command) ?? [])[0],
    serviceChecks: (ofService.length > 0 ? failing : ofUplink).map(({ nth }) => nth),
    hasStoppingCheck: failing.length < ofService.length,
    activeOnlyChecks: pkg.nodes.flatMap((node) => findActiveOnlyChecks(host, pkg, node, on(node))),
    remoteChecks: nodes.flatMap((own) =>
      on(own.name).flatMap(({ check, nth }) =>
        nodes
          .filter((other) => other !== own && findMentionsOfOtherNode(host, commandOf(check), own, other).length > 0)
          .map((other) => ({ node: own.name, nth, needs: other.name })),
      ),
    ),
  };
}

function commandOf({ target }: HealthCheck): readonly string[] {
  if (target.kind === 'process') return ['pidof', target.name];
  return target.kind === 'command' ? target.command : [];
}

/** A tracked file and a reversed check only steer the address, even if they have no weight. */
function isOfService(check: HealthCheck): boolean {
  const [program, , , shellName] = commandOf(check);
  return program !== undefined && shellName !== 'track_file' && shellName !== 'reverse';
}

function findActiveOnlyChecks(
  host: ImportHost,
  pkg: Package,
  node: string,
  checks: readonly { check: HealthCheck; nth: number }[],
): ActiveOnlyCheck[] {
  if (checks.length === 0) return [];
  const onActive = lastCommands(host, pkg, node, 'active');
  const onStandby = lastCommands(host, pkg, node, 'standby');
  const scripts = checks.map(({ check, nth }) => {
    const text = [...readScripts(host, commandOf(check).join(' ')).values()].join('\n').replace(/(?:^|\s)#.*/gm, '');
    const words = text.replace(/\bhttp:/g, '').match(/[\w-]+/g) ?? [];
    const stems = new Set(words.flatMap((word) => [word, ...word.split('_')]).map(stemOf));
    return { check, nth, text, stems };
  });
  // A check script often starts its service again if it has stopped.
  const revived = checks
    .flatMap(({ check }) => findServiceCommands(host, commandOf(check)))
    .flatMap(({ verb, service }) => (verb === 'stop' ? [] : stemOf(service)));
  return [...new Map([...onActive, ...onStandby])].flatMap(([stem, command]) => {
    if (revived.includes(stem)) return [];
    const isStopped = onStandby.get(stem)?.verb === 'stop';
    const isOnlyStarted = !onStandby.has(stem) && command.verb === 'start';
    const naming = scripts.filter(({ stems }) => stems.has(stem));
    const isNamed = naming.length > 0;
    const testing = isNamed ? naming : scripts.filter(({ text }) => onActive.has(stem) && mayTest(text, command));
    return testing
      // keepalived runs notify_master only once the required checks pass, so their service must run without it.
      .filter(({ check }) => isStopped || (isOnlyStarted && isNamed && !check.required))
      .map(({ nth }) => ({ node, nth, command, isNamed }));
  });
}

/** Maps the stem of each service to the last command that the node's hooks give it on entering the state. */
function lastCommands(
  host: ImportHost,
  pkg: Package,
  node: string,
  state: 'active' | 'standby',
): Map<string, ServiceCommand> {
  const commands = hooksOnNode(pkg, node)
    .filter(({ on }) => on.includes(state))
    .flatMap(({ command, keepalivedArguments }) => {
      const appended = keepalivedArguments && [...keepalivedArguments, state === 'active' ? 'MASTER' : 'BACKUP'];
      return findServiceCommands(host, [...command, ...(appended ?? [])]);
    });
  return new Map(
    commands.filter(({ service }) => !service.startsWith('keepalived')).map((it) => [stemOf(it.service), it]),
  );
}

/** Returns false if a script that does not name the service evidently tests something else. */
function mayTest(text: string, { kind }: ServiceCommand): boolean {
  const test = findServiceTest(text)?.kind;
  if (test === undefined) return !/\bf?ping6?\s/.test(text);
  return test === 'http' || test === 'tcp' || kind === 'other';
}

/** Reduces the usual names of one service, such as `redis-server.service` and `redis`, to the same word. */
function stemOf(name: string): string {
  const stem = name
    .toLowerCase()
    .replace(/^isc-|[.@].*$/g, '')
    .replace(/(?<=..)(?:-server|ctl|d|\d)$/, '');
  return SAME_SERVICE.get(stem) ?? stem;
}
