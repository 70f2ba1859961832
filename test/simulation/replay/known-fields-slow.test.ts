/**
 * A forgotten migration is silent, because the field under its new name gets an initial value. The field under its old
 * name gives it away, so this test compares each migrated snapshot with the type `NodeState`.
 */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { RecordingPlayer } from '../../../src/simulation/replay/player.js';
import { openRecording } from '../../../src/simulation/replay/recording-file.js';
import { directoryForSuite } from '../../kit/scoped-directory.js';

const folder = directoryForSuite('known-fields');
const here = fileURLToPath(new URL('.', import.meta.url));
const SAMPLES = readdirSync(here)
  .filter((name) => name.startsWith('recorded-by-'))
  .flatMap((release) => readdirSync(join(here, release)).map((name) => `${release}/${name}`));

const source = join(here, '../../../src/core/node.ts');
const options = { strict: true, module: ts.ModuleKind.NodeNext, lib: ['lib.esnext.d.ts'], types: [] };
const program = ts.createProgram([source], options);
const checker = program.getTypeChecker();
const NODE_STATE = checker.getTypeAtLocation(
  program
    .getSourceFile(source)!
    .statements.find((it) => ts.isInterfaceDeclaration(it) && it.name.text === 'NodeState')!,
);

/** Returns the paths of the fields in `value` that none of the types has. */
function unknownFields(value: unknown, types: readonly ts.Type[], path: string): string[] {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return [];
  const choices = types.flatMap((type) => (type.isUnion() ? type.types : type));
  const isOpaque = (type: ts.Type): boolean => (type.flags & (ts.TypeFlags.Unknown | ts.TypeFlags.NonPrimitive)) !== 0;
  if (choices.some(isOpaque)) return [];
  return Object.entries(value).flatMap(([key, inner]) => {
    const innerTypes = choices.flatMap((type) => typeOfField(type, key) ?? []);
    return innerTypes.length === 0 ? `${path}.${key}` : unknownFields(inner, innerTypes, `${path}.${key}`);
  });
}

function typeOfField(type: ts.Type, key: string): ts.Type | undefined {
  if ((type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection)) === 0) return undefined;
  const property = type.getProperty(key);
  if (property !== undefined) return checker.getTypeOfSymbol(property);
  return type.getStringIndexType() ?? (/^\d+$/.test(key) ? type.getNumberIndexType() : undefined);
}

test('the comparison finds an unknown field at any depth, and accepts an optional one', () => {
  const membership = { told: {}, boot: { hasBooted: true }, peers: { beta: { abilities: {} } } };
  const state = { membership: { ...membership, messages: { outbox: [{ message: { founds: true } }] } } };
  expect(unknownFields(state, [NODE_STATE], 'state')).toEqual([
    'state.membership.told',
    'state.membership.peers.beta.abilities',
    'state.membership.messages.outbox.0.message.founds',
  ]);
});

test.each(SAMPLES)('the migrated snapshot of %s has only fields that the state still has', async (sample) => {
  const path = join(folder, 'sample.jsonl');
  writeFileSync(path, gunzipSync(readFileSync(join(here, sample))));
  const { state } = new RecordingPlayer(await openRecording(path)).machine;
  expect(unknownFields(state, [NODE_STATE], 'state')).toEqual([]);
});
