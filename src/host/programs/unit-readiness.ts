/** Checks the units of `systemd:` resources: whether they exist, start by themselves, can be monitored, and fit baton's timeouts. */

import { lstatSync } from 'node:fs';
import { join } from 'node:path';
import type { Package, PackageProgram } from '../../base/cluster.js';
import { programsInStartOrder } from '../../base/configured/package-programs.js';
import type { Ms } from '../../base/time.js';
import { shellWord } from '../../config/shell-quote.js';
import { programTimeoutMs } from '../../core/placement/programs.js';
import { lastOutputLineAsErrorSuffix } from '../../core/reporting/journal.js';
import { listDirectoryOrEmpty, readFileOrNull } from '../host-files.js';
import type { ProgramFinding } from './program-finding.js';
import {
  membersOf,
  unitNamesIn,
  querySystemdUnitProperties,
  unitsStartedBy,
  unitsStartedAtBoot,
  type UnitProperties,
} from './unit-graph.js';

const PROPERTIES = [
  ...['Names', 'LoadState', 'UnitFileState', 'FragmentPath', 'DropInPaths', 'SourcePath'],
  ...['Type', 'RemainAfterExit', 'ExecStart', 'TimeoutStartUSec', 'TimeoutStopUSec'],
  ...['ConsistsOf', 'PartOf', 'TriggeredBy', 'UpheldBy', 'WantedBy', 'OnFailureOf', 'OnSuccessOf'],
];
const BUS_SERVICES = ['/usr/share/dbus-1/system-services', '/usr/local/share/dbus-1/system-services'];
const UNIT_FOLDERS = ['/etc/systemd/system', '/run/systemd/system', '/run/systemd/generator', '/lib/systemd/system'];
const DEFAULT_TIMEOUT_MS: Ms = 60_000;
/** Distributions use a timeout of an hour or more to mean "never kill". It says nothing about how long the unit needs. */
const UNLIMITED_MS: Ms = 3_600_000;
const TIME_UNITS_MS: Record<string, Ms> = { us: 0.001, ms: 1, s: 1000, min: 60_000, h: 3_600_000, d: 86_400_000 };

/** A unit that baton starts, which is either a resource's unit or one of its members. */
interface ManagedUnit {
  owner: Package;
  program: PackageProgram;
  unit: UnitProperties;
}

/** One way in which a unit starts without baton. */
interface Activation {
  how: string;
  fix: string;
}

export async function checkSystemdUnits(packages: readonly Package[]): Promise<ProgramFinding[]> {
  const found: ProgramFinding[] = [];
  const managed: ManagedUnit[] = [];
  for (const owner of packages) {
    for (const program of programsInStartOrder(owner).filter(({ kind }) => kind === 'systemd')) {
      const name = program.commands.start.at(-1)!;
      const { units, output } = await querySystemdUnitProperties([name], PROPERTIES);
      const unit = units[0]!;
      const what = `the unit ${name} of package ${owner.name}`;
      if (unit['LoadState'] === undefined) {
        const text = `systemd gives no information about ${what}${lastOutputLineAsErrorSuffix(output)}`;
        found.push({ severity: 'error', text, fix: 'on a host without systemd, use an exec or service resource' });
      } else if (unit['LoadState'] !== 'loaded') {
        found.push({
          severity: 'error',
          text: `${what} cannot be loaded (its state is ${unit['LoadState']})`,
          fix: `for details, run: systemctl status ${name}`,
        });
      } else {
        const members = await membersOf(unit, PROPERTIES);
        found.push(...monitoringFindings(what, unit, members));
        managed.push(...[unit, ...members].map((each) => ({ owner, program, unit: each })));
      }
    }
  }
  if (managed.length === 0) return found;
  const booted = await unitsStartedAtBoot(new Set(managed.map(({ unit }) => unit['Id']!)));
  const [defaults = {}] = (await querySystemdUnitProperties([], ['DefaultTimeoutStartUSec', 'DefaultTimeoutStopUSec']))
    .units;
  for (const each of managed) {
    const what = `the unit ${each.unit['Id']} of package ${each.owner.name}`;
    const risk = each.owner.exclusive ? ', so two nodes may write at once' : '';
    const ofOtherPackages = managed.filter(({ owner }) => owner !== each.owner).map(({ unit }) => unit);
    for (const { how, fix } of await activationsOf(each.unit, [
      ...booted,
      ...(each.owner.exclusive ? ofOtherPackages : []),
    ])) {
      found.push({ severity: 'warning', text: `${what} ${how}, even on a standby node${risk}`, fix });
    }
    found.push(...timeoutFindings(what, each, defaults));
  }
  return found;
}

function monitoringFindings(what: string, unit: UnitProperties, members: readonly UnitProperties[]): ProgramFinding[] {
  const warn = (text: string, fix: string): ProgramFinding[] => [{ severity: 'warning', text: `${what} ${text}`, fix }];
  const isOneshot = unit['Type'] === 'oneshot';
  const remains = unit['RemainAfterExit'] === 'yes';
  if (isOneshot && !remains) {
    return warn('becomes inactive after its start, which counts as a failure', 'set RemainAfterExit=yes in the unit');
  }
  if (!isOneshot && remains) {
    return warn(
      'stays active when its processes die, so a crash causes no failover',
      'set RemainAfterExit=no and PIDFile= in the unit, or add a check to the package',
    );
  }
  if (isOneshot && members.length === 0 && /^{ path=(?:\/usr)?\/bin\/true /.test(unit['ExecStart'] ?? '')) {
    return warn(
      'has no process of its own and starts no other unit that is part of it, so baton can neither monitor nor stop the real service',
      'name the unit that runs the service, such as postgresql@15-main.service instead of postgresql.service',
    );
  }
  return [];
}

/**
 * Returns the ways in which the unit can start without baton. `others` are the units that may run on a node where the
 * package is not active.
 */
async function activationsOf(unit: UnitProperties, others: readonly UnitProperties[]): Promise<Activation[]> {
  const id = unit['Id']!;
  const starters = [...others.filter((other) => unitsStartedBy(other).includes(id)), ...(await activeStarters(unit))];
  const all = [
    ...(unit['UnitFileState'] === 'enabled' ? [enabled(id)] : []),
    ...starters.map((starter) => activationBy(starter, unit)),
    ...unitNamesIn(unit, 'OnFailureOf', 'OnSuccessOf').map((other) => ({
      how: `starts when ${other} ends`,
      fix: `remove it from OnFailure= and OnSuccess= with: systemctl edit --full ${shellWord(other)}`,
    })),
    ...busActivations(unit),
  ];
  return all.filter(({ fix }, i) => all.findIndex((other) => other.fix === fix) === i);
}

/**
 * Returns the active units that can start this unit at any time, even if they are not started at boot. A socket that
 * the unit itself starts does not count.
 */
async function activeStarters(unit: UnitProperties): Promise<UnitProperties[]> {
  const devices = unitNamesIn(unit, 'WantedBy').filter((name) => name.endsWith('.device'));
  const names = [...unitNamesIn(unit, 'TriggeredBy', 'UpheldBy'), ...devices].filter(
    (it) => !unitsStartedBy(unit).includes(it),
  );
  if (names.length === 0) return [];
  const { units } = await querySystemdUnitProperties(names, ['ActiveState', 'UnitFileState', 'SourcePath']);
  const isOwnUmbrella = (other: UnitProperties): boolean => unitNamesIn(unit, 'PartOf').includes(other['Id']!);
  return units.filter((other) => other['ActiveState'] === 'active' && !isOwnUmbrella(other));
}

function enabled(id: string): Activation {
  return { how: 'starts at boot and when its software is upgraded', fix: `run: systemctl disable ${shellWord(id)}` };
}

function activationBy(starter: UnitProperties, unit: UnitProperties): Activation {
  const [id, by] = [unit['Id']!, starter['Id']!];
  if (unitNamesIn(starter, 'Triggers').includes(id)) {
    const verb = /^(?:en|dis)abled$/.test(starter['UnitFileState'] ?? '') ? 'disable' : 'mask';
    const fix =
      starter['SourcePath'] === '/etc/fstab'
        ? `replace x-systemd.automount with noauto in /etc/fstab, then run: systemctl daemon-reload; systemctl stop ${shellWord(by)}`
        : `run: systemctl ${verb} --now ${shellWord(by)}`;
    return { how: `is started on demand by ${by}`, fix };
  }
  if (by.endsWith('.device')) return { how: `starts with ${by}`, fix: 'remove it from SYSTEMD_WANTS in the udev rule' };
  const how = unitNamesIn(starter, 'Upholds').includes(id)
    ? `is kept running by ${by}`
    : `starts with ${by}, at boot or later`;
  const withReload = (command: string): Activation => ({ how, fix: `run: ${command}; systemctl daemon-reload` });
  if (unit['SourcePath']?.startsWith('/etc/init.d/')) return enabled(id);
  const link = findDependencyLink(by, id);
  if (link?.startsWith('/etc/')) {
    return unit['UnitFileState'] === 'enabled' ? enabled(id) : withReload(`rm ${shellWord(link)}`);
  }
  if (link?.startsWith('/run/systemd/system/')) return withReload(`rm ${shellWord(link)}`);
  const cluster = /^postgresql@([^-]+)-(.+)\.service$/.exec(id);
  if (link && cluster) {
    return withReload(`echo manual > ${shellWord(`/etc/postgresql/${cluster[1]}/${cluster[2]}/start.conf`)}`);
  }
  if (link && unit['SourcePath'] === '/etc/fstab') {
    return { how, fix: 'add noauto to its options in /etc/fstab, then run: systemctl daemon-reload' };
  }
  if (link) {
    // Suggest a link to /dev/null in /etc, which overrides the dependency link that a distribution or a systemd
    // generator installed.
    const folder = join('/etc/systemd/system', link.split('/').at(-2)!);
    return withReload(`mkdir -p ${shellWord(folder)}; ln -s /dev/null ${shellWord(join(folder, id))}`);
  }
  return {
    how,
    fix: `make ${by} a resource of the package, or remove the dependency with: systemctl edit --full ${shellWord(by)}`,
  };
}

/** Returns the symbolic link that makes `by` start `id`, if the dependency is not written in the unit file. */
function findDependencyLink(by: string, id: string): string | undefined {
  return UNIT_FOLDERS.flatMap((folder) =>
    ['wants', 'requires', 'upholds'].map((kind) => join(folder, `${by}.${kind}`, id)),
  ).find((path) => lstatSync(path, { throwIfNoEntry: false }) !== undefined);
}

function busActivations(unit: UnitProperties): Activation[] {
  const files = BUS_SERVICES.flatMap((folder) => listDirectoryOrEmpty(folder).map((name) => join(folder, name)));
  return files.flatMap((file): Activation[] => {
    const name = file.endsWith('.service') ? /^SystemdService=(\S+)/m.exec(readFileOrNull(file) ?? '')?.[1] : undefined;
    if (name === undefined || !unitNamesIn(unit, 'Names').includes(name)) return [];
    const fix = `run: dpkg-divert --local --rename ${shellWord(file)} (on other distributions, remove that file)`;
    return [{ how: 'is started on demand by D-Bus', fix }];
  });
}

function timeoutFindings(what: string, { program, unit }: ManagedUnit, defaults: UnitProperties): ProgramFinding[] {
  const isCustomized = `${unit['FragmentPath']} ${unit['DropInPaths']}`.includes('/etc/');
  const steps = [
    ['start', 'start', 'TimeoutStart'],
    ['halt', 'stop', 'TimeoutStop'],
  ] as const;
  return steps.flatMap(([action, verb, setting]): ProgramFinding[] => {
    const text = unit[`${setting}USec`];
    if (text === undefined || text === defaults[`Default${setting}USec`]) return [];
    // A planned stop leaves the limit to the unit.
    if (action === 'halt' && program.plannedStopTimeoutMs !== undefined) return [];
    const [unitMs, ownMs] = [durationMs(text), programTimeoutMs(program, action)];
    if (unitMs <= ownMs) return [];
    const isUnlimited = unitMs >= UNLIMITED_MS;
    // The start of a oneshot service has no limit by default.
    const isImplied = action === 'start' && unit['Type'] === 'oneshot';
    if (isUnlimited && (!isCustomized || isImplied || ownMs !== DEFAULT_TIMEOUT_MS)) return [];
    const value = isUnlimited ? `to the longest time that a ${verb} may take` : `to ${Math.ceil(unitMs / 1000)}s`;
    const outcome = action === 'start' ? 'counts the start as failed' : 'kills it';
    return [
      {
        severity: 'warning',
        text: `${what} has ${setting}Sec=${text}, but baton ${outcome} after its own ${verb} timeout of ${ownMs / 1000} s`,
        fix: `set ${verb}Timeout of the resource ${value}, or lower ${setting}Sec in the unit`,
      },
    ];
  });
}

/** Parses a time span such as `1min 30s`. `infinity` and spans of weeks or more are infinite. */
function durationMs(text: string): Ms {
  return text.split(' ').reduce((sum, part) => {
    const [, amount, name = ''] = /^([\d.]+)([a-z]+)$/.exec(part) ?? [];
    const factor = TIME_UNITS_MS[name];
    return factor === undefined ? Infinity : sum + Number(amount) * factor;
  }, 0);
}
