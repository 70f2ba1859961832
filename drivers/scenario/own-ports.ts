/**
 * Decides on which ports a scenario's own commands start a server. The kernel lab answers local health checks with servers of its
 * own, and must leave these ports free.
 */

import { readFileSync, statSync } from 'node:fs';
import type { Cluster, CommandLine, Package } from '../../src/base/cluster.js';
import { programsInStartOrder } from '../../src/base/configured/package-programs.js';
import { localCheckPort } from './lab-checks.js';
import { allParsedClusters } from './parsed-cluster.js';
import { scenarioFaults } from './scenario-faults.js';
import type { Scenario } from './scenario.js';

/** A web server listens on these ports without being told to. */
const WEB_PORTS = [80, 443];
const WEB_SERVER = /\b(?:nginx|apache2?(?:ctl)?|httpd|lighttpd|haproxy|caddy)\b/;
/** A command may name a script, which may name a configuration file. */
const FILE_DEPTH = 2;
const FILE_BYTES_MAX = 256 * 1024;

/** Returns `topology.ownPorts`, or else the ports that the scenario's commands appear to listen on. */
export function ownPortsOf(scenario: Scenario): number[] {
  if (scenario.clusterFile !== undefined) return [];
  if (scenario.topology.ownPorts !== undefined) return scenario.topology.ownPorts;
  const stopped = scenarioFaults(scenario).flatMap((fault) => (fault.fault === 'service-off' ? fault.package : []));
  const ports = allParsedClusters(scenario).flatMap((cluster) =>
    // The fault `service-off` works only on the lab's servers.
    cluster.packages.flatMap((pkg) => (stopped.includes(pkg.name) ? [] : portsServedByCommands(cluster, pkg))),
  );
  return [...new Set(ports)];
}

function portsServedByCommands({ packages }: Cluster, { checks = [], ports = [] }: Package): number[] {
  const programs = packages.flatMap(programsInStartOrder);
  const services = programs.flatMap(({ kind, commands }) => (kind === 'service' ? commands.start.join(' ') : []));
  const checked = checks.flatMap(({ target }) => localCheckPort(target) ?? []);
  const named = [...checked, ...ports.map(({ port }) => port)].filter((port) =>
    services.some((line) => mentionsPort(line, port)),
  );
  const web = checks.flatMap(({ target }) => (target.kind === 'http' ? (localCheckPort(target) ?? []) : []));
  const starts = [
    ...programs.map(({ commands }) => commands.start),
    ...packages.flatMap(({ hooks = [] }) => hooks.map(({ command }) => command)),
  ];
  const isStarted = (port: number): boolean =>
    starts.flatMap(textsOf).some((text) => mentionsPort(text, port) || WEB_SERVER.test(text));
  return [...named, ...web.filter((port) => WEB_PORTS.includes(port) && isStarted(port))];
}

/** A URL names a port to connect to, and `sleep` a time. */
function mentionsPort(text: string, port: number): boolean {
  const rest = text.replace(/\w+:\/\/\S+|\bsleep +\d+/g, '');
  return new RegExp(`(?<![\\w./-])(?:-p)?${port}(?![\\w./-])`).test(rest);
}

/** Returns the command line, and the content of the scripts and configuration files that it names. */
function textsOf(command: CommandLine): string[] {
  const texts = [command.join(' ')];
  let latest = [...texts];
  for (let depth = 0; depth < FILE_DEPTH; depth++) {
    latest = latest.flatMap((text) => text.match(/(?<![\w/])\/[\w./+-]+/g) ?? []).flatMap(readSmallTextFile);
    texts.push(...latest);
  }
  return texts;
}

function readSmallTextFile(path: string): string[] {
  try {
    const stats = statSync(path);
    // The files of /proc have no size, and reading one of them can block.
    if (!stats.isFile() || stats.size === 0 || stats.size > FILE_BYTES_MAX) return [];
    const text = readFileSync(path, 'utf8');
    return text.includes('\0') ? [] : [text.replace(/^\s*#.*$/gm, '')];
  } catch {
    return [];
  }
}
