/** Planned moves and failing programs during the probation period of a new configuration. */

import { expect, test } from 'vitest';
import { addressResource, packageConfig, createChangeFixture, THREE_NODES } from './fixture.js';

type Fixture = Awaited<ReturnType<typeof createChangeFixture>>;

const SCRIPT = { script: { path: '/lab/program' } };
const web = (...lasts: number[]): object => ({
  nodes: THREE_NODES,
  exclusive: false,
  resources: [...lasts.map(addressResource), SCRIPT],
});
const CALM = { timing: 'calm' };

async function applyWhileMoving(fixture: Fixture, moves: number): Promise<void> {
  fixture.ask('alpha', 'apply more');
  for (let move = 0; move < moves; move++) {
    await fixture.pass(5000);
    fixture.ask('alpha', 'package move web');
  }
}

async function calmFixture(packages: object, more: object): Promise<Fixture> {
  const fixture = await createChangeFixture({ more: { packages: more } }, { cluster: { ...CALM, packages } });
  await fixture.pass(20_000);
  return fixture;
}

async function expectRevision(fixture: Fixture, name: string): Promise<void> {
  expect(fixture.running()).toEqual([name, name, name]);
  expect((await fixture.status('alpha')).file?.state).toBe('settled');
}

test('moving a package every 5 s does not trigger the automatic rollback of a harmless configuration change', async () => {
  const fixture = await calmFixture(
    { web: packageConfig(THREE_NODES, 100) },
    { web: packageConfig(THREE_NODES, 100, 101) },
  );
  await applyWhileMoving(fixture, 8);
  await expectRevision(fixture, 'more');
});

test('a harmless configuration change is not rolled back when a package with a program and a dependent package is moved', async () => {
  const mail = { ...packageConfig(THREE_NODES, 110), dependsOn: ['web'] };
  const fixture = await calmFixture(
    { web: web(100), mail },
    { web: web(100), mail, dns: packageConfig(THREE_NODES, 120) },
  );
  await applyWhileMoving(fixture, 8);
  await expectRevision(fixture, 'more');
});

test('a new configuration is rolled back if a package does not start after a planned move', async () => {
  const fixture = await calmFixture({ web: web(100) }, { web: web(100), dns: packageConfig(THREE_NODES, 120) });
  for (const node of THREE_NODES) await fixture.inflict(`program-fail ${node} web start 2`);
  await applyWhileMoving(fixture, 10);
  expect(fixture.running()).toEqual(['first', 'first', 'first']);
});

test('a new configuration is rolled back if a planned move never ends', async () => {
  const only = packageConfig(['beta'], 100);
  const fixture = await calmFixture({ web: only }, { web: only, dns: packageConfig(THREE_NODES, 120) });
  fixture.ask('alpha', 'apply more');
  await fixture.pass(3000);
  fixture.ask('alpha', 'node halt beta');
  await fixture.pass(50_000);
  await expectRevision(fixture, 'first');
});

test('F6: a rollback restarts a package that was disabled because its new program exited with code 1', async () => {
  const plain = packageConfig(THREE_NODES, 100);
  const fixture = await calmFixture({ web: plain }, { web: web(100) });
  for (const node of THREE_NODES) await fixture.inflict(`program-fail ${node} web start 1`);
  fixture.ask('alpha', 'apply more');
  await fixture.pass(40_000);
  await expectRevision(fixture, 'first');
  expect((await fixture.status('alpha')).packages).toMatchObject([{ name: 'web', state: 'running' }]);
});

test('F6: a rollback does not enable a package that had failed before the change', async () => {
  const mail = { ...web(110), enabled: false };
  const fixture = await calmFixture({ web: packageConfig(THREE_NODES, 100), mail }, { web: web(100), mail });
  for (const name of ['web', 'mail']) await fixture.inflict(`program-fail alpha ${name} start 1`);
  fixture.ask('alpha', 'package enable mail');
  await fixture.pass(20_000);
  await fixture.heal('program-fail alpha mail start 1');
  fixture.ask('alpha', 'apply more');
  await fixture.pass(60_000);
  await expectRevision(fixture, 'first');
  expect((await fixture.status('alpha')).packages.map(({ state }) => state)).toEqual(['running', 'failed']);
});
