/** Is every node of a package ready to adopt it? Each tells the others which scripts, units, agents, users and mount points it has. */
import type { Package } from '../config/cluster.js';
import { decodeEquipment, encodeEquipment } from '../frame/equipment.js';
import { PART } from '../frame/part.js';
import { speak } from '../health/monitor.js';
import { NEVER } from '../health/state.js';
import type { Equipment, Input, Ms } from '../input.js';
import { drop, type Context, type Picture } from './state.js';

/** Nobody acknowledges it, and a daemon that has restarted knows nothing. */
const SAY_EACH_MS: Ms = 5000;

export function takeEquipment(context: Context, input: Input): void {
  const { world, state, now } = context;
  if (input.kind === 'equipment-seen') {
    for (const [name, equipment] of Object.entries(input.packages)) note(context, world.self.name, name, equipment);
    if (state.equipment) state.equipment.sayAt = now;
  }
  for (const { node, parts } of world.heard)
    for (const { kind, bytes } of parts) if (kind === PART.equipment) hear(context, node, bytes);
  if (input.kind === 'woke' && now >= (state.equipment?.sayAt ?? Infinity)) say(context);
}

function hear(context: Context, node: string, bytes: Uint8Array): void {
  const { world } = context;
  const told = decodeEquipment(bytes);
  if (told !== null && world.cluster.packages.some(({ name }) => name === told[0])) note(context, node, ...told);
  else drop(context, 'equipment-damaged');
}

function note({ state, now }: Context, node: string, name: string, equipment: Equipment): void {
  const { of } = (state.equipment ??= { of: {}, sayAt: now });
  const known = (of[name] ??= {});
  known[node] = { ...known[node], ...equipment };
  // Alarms are looked at anew.
  state.rest = null;
  state.lookedAt = NEVER;
}

function say({ world, state, health, now, out }: Context): void {
  const { name: self } = world.self;
  state.equipment!.sayAt = now + SAY_EACH_MS;
  const parts = Object.entries(state.equipment!.of).flatMap(([name, known]) =>
    known[self] ? encodeEquipment(name, known[self]) : [],
  );
  if (parts.length === 0) return;
  for (const { name } of world.cluster.nodes) if (name !== self) speak(world, health, now, name, parts, out);
}

/** Node → what it lacks, or has otherwise than the holder, in words; null: it has not told. Undefined: no node has. */
export function unreadiness(
  { state }: Context,
  picture: Picture,
  one: Package,
): Record<string, string[] | null> | undefined {
  const known = state.equipment?.of[one.name];
  if (known === undefined) return undefined;
  const heard = one.nodes.filter((node) => node in known && ['alive', 'suspect'].includes(picture.nodes[node]!.health));
  const model = heard.find((node) => node === picture.document.placements[one.name]?.node) ?? heard[0]!;
  const faultsOf = (node: string): string[] =>
    Object.entries(known[node]!).flatMap(([thing, digest]) => {
      if (digest === null) return `${thing} is missing or unusable on ${node}`;
      return digest === (known[model]![thing] ?? digest) ? [] : `${thing} on ${node} differs from that on ${model}`;
    });
  return Object.fromEntries(one.nodes.map((node) => [node, heard.includes(node) ? faultsOf(node) : null]));
}
