/** Reads unit properties from systemd, and follows the dependencies by which one unit starts another. */

import { runCommandInSandbox } from '../../../drivers/agent/run-once.js';
import type { Ms } from '../../base/time.js';

const ANSWERS_WITHIN_MS: Ms = 10_000;
const STARTS = ['Wants', 'Requires', 'BindsTo', 'Upholds', 'Triggers'];

/** The properties of a unit, as `systemctl show` prints them. */
export type UnitProperties = Readonly<Record<string, string | undefined>>;

/** Returns the properties of each unit, or of systemd itself if `names` is empty. `output` is the raw text, for error messages. */
export async function querySystemdUnitProperties(
  names: readonly string[],
  properties: readonly string[],
): Promise<{ units: UnitProperties[]; output: string }> {
  const command = [
    '/bin/systemctl',
    'show',
    `--property=${['Id', ...STARTS, ...properties].join(',')}`,
    '--',
    ...names,
  ];
  const { output } = await runCommandInSandbox(command, '', ANSWERS_WITHIN_MS);
  const units = output
    .split('\n\n')
    .map((block): UnitProperties =>
      Object.fromEntries([...block.matchAll(/^(\w+)=(.*)$/gm)].map(([, key, value]) => [key!, value])),
    );
  return { units, output };
}

/** Returns the unit names in those properties. systemctl quotes a name that contains a backslash. */
export function unitNamesIn(unit: UnitProperties, ...properties: string[]): string[] {
  return properties
    .flatMap((property) => unit[property]?.match(/\S+/g) ?? [])
    .map((name) => (name.startsWith('"') ? name.slice(1, -1).replaceAll('\\\\', '\\') : name));
}

export function unitsStartedBy(unit: UnitProperties): string[] {
  return unitNamesIn(unit, ...STARTS);
}

/**
 * Returns the member units of an umbrella unit, which is a unit that exists only to start others.
 * drivers/keeper/systemd-unit.sh monitors the same members.
 */
export async function membersOf(unit: UnitProperties, properties: readonly string[]): Promise<UnitProperties[]> {
  if (unit['Type'] !== 'oneshot' && !unit['Id']!.endsWith('.target')) return [];
  const started = unitsStartedBy(unit);
  const names = unitNamesIn(unit, 'ConsistsOf').filter(
    (it) => /\.(?:service|target|mount)$/.test(it) && started.includes(it),
  );
  return names.length === 0 ? [] : (await querySystemdUnitProperties(names, properties)).units;
}

/**
 * Returns all units that a boot starts or arms, without following the `managed` ones. It walks forward from the boot targets,
 * because systemd knows the reverse dependencies only of units that are loaded.
 */
export async function unitsStartedAtBoot(managed: ReadonlySet<string>): Promise<UnitProperties[]> {
  const found = new Map<string | undefined, UnitProperties>();
  let next = ['default.target', 'multi-user.target', 'sockets.target', 'timers.target', 'paths.target'];
  const seen = new Set([...managed, ...next]);
  while (next.length > 0) {
    const { units } = await querySystemdUnitProperties(next, ['UnitFileState', 'LoadState', 'SourcePath']);
    const loaded = units.filter((unit) => unit['LoadState'] === 'loaded');
    for (const unit of loaded) found.set(unit['Id'], unit);
    next = [...new Set(loaded.flatMap(unitsStartedBy))].filter((name) => !seen.has(name));
    for (const name of next) seen.add(name);
  }
  return [...found.values()];
}
