/**
 * Test cases that driver.test.ts runs inside a network namespace. The driver uses the veth pair eth0 ── eth1 and an in-memory netlink worker.
 */

import type { ArbiterAction, ArbiterInput } from '../../../../drivers/arbiter/arbiter-port.js';
import { LinuxDriver, type LinuxDriverOptions } from '../../../../drivers/linux/driver.js';
import type { GateAction, GateInput } from '../../../../drivers/linux/gate/gate-port.js';
import type {
  NetlinkWorkerAction,
  NetlinkWorkerInput,
} from '../../../../drivers/linux/host-network/netlink-worker-port.js';
import type { ThreadPort } from '../../../../drivers/linux/runtime/thread-port.js';
import type { Action } from '../../../../src/core/action.js';
import type { Input, NicObservation } from '../../../../src/core/input.js';
import { gratuitousArpRequest } from '../../../../src/core/wire/arp.js';
import { encodeEthernet } from '../../../../src/core/wire/ethernet.js';
import { ip, readIfindex, sleep, until } from './kernel.js';

const numberedFrame = (number: number): Uint8Array =>
  encodeEthernet({
    destination: 'ff:ff:ff:ff:ff:ff',
    source: '02:00:00:00:00:01',
    etherType: 0x88b5,
    payload: new Uint8Array(46).fill(number),
  });

const numberOf = (bytes: Uint8Array): number => bytes[14] ?? -1;

class MemoryPort<A, I> implements ThreadPort<A, I> {
  readonly posted: A[] = [];
  say: (input: I) => void = () => undefined;
  settled: () => void = () => undefined;
  post(action: A): void {
    this.posted.push(action);
  }
  onInput(take: (input: I) => void): void {
    this.say = take;
  }
  settle(done: () => void): void {
    this.settled = done;
  }
}

/** Blocks the thread, as a long garbage collection pause does. */
const block = (ms: number): void => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

function open(pollMs = 100, more: Partial<LinuxDriverOptions> = {}) {
  const netlinkWorker = new MemoryPort<NetlinkWorkerAction, NetlinkWorkerInput>();
  const inputs: Input[] = [];
  const local: string[] = [];
  let during: ((input: Input) => void) | undefined;
  const driver = new LinuxDriver({
    self: { name: 'alpha', nets: [{ net: 'public', primary: 'eth0', standby: ['eth1'], addresses: [] }] },
    timing: { pollMs, carrierPollMs: 10 },
    netlinkWorker,
    local: (action) => local.push(action.kind),
    ...more,
  });
  const opened = driver.open((input) => {
    inputs.push(input);
    during?.(input);
  });
  const start = async (): Promise<void> => {
    netlinkWorker.say({ kind: 'started', run: null, durable: null, damaged: false, hostUpMs: 0 });
    await opened;
  };
  return { netlinkWorker, inputs, local, driver, start, during: (f: (input: Input) => void) => (during = f) };
}

const kinds = (inputs: Input[]): string[] => inputs.map(({ kind }) => kind);

/** Returns the inputs delivered before and after `started`, and the number of counter readings in about one second. */
export async function beginning() {
  const { driver, inputs, start } = open();
  driver.wakeAt(driver.now());
  await sleep(100);
  const early = kinds(inputs);
  await start();
  await sleep(1050);
  await driver.close();
  const after = inputs.length;
  await sleep(150);
  return {
    early,
    first: kinds(inputs).slice(0, 1),
    carriers: inputs.flatMap((input) => (input.kind === 'carrier-changed' ? [`${input.nic} ${input.state}`] : [])),
    counters: inputs.filter((input) => input.kind === 'counters-read').length,
    wakes: inputs.filter((input) => input.kind === 'woke').length,
    afterClose: inputs.length - after,
    lateness: driver.lateness(),
  };
}

/** Blocks the thread while frames arrive, and returns the inputs delivered after it resumes. */
export async function stall() {
  const { driver, inputs, start } = open();
  await start();
  await sleep(50);
  inputs.length = 0;
  driver.perform(
    [1, 2, 3].map((number): Action => ({ kind: 'send-frame', nic: 'eth0', bytes: numberedFrame(number) })),
  );
  driver.wakeAt(driver.now() + 100);
  block(300);
  await until(() => kinds(inputs).includes('woke'));
  await driver.close();
  return inputs.map((input) =>
    input.kind === 'frame-received'
      ? numberOf(input.bytes)
      : input.kind === 'stalled'
        ? Math.round(input.forMs)
        : input.kind,
  );
}

/**
 * Sends a burst that fits in the receive buffer, one that does not, and the first one again, each while the thread is busy.
 * Returns the first input and the number of reported overflows for each burst.
 */
export async function bursts(of: 'frames' | 'datagrams') {
  ip('address add 10.7.0.1/24 dev eth0');
  const addresses = [{ address: '10.7.0.1', nics: ['eth0'] }];
  const { driver, netlinkWorker, inputs, start } = open(1000, {
    heartbeat: { port: 7789, addresses },
    realTime: false,
  });
  await start();
  const observed = { nic: 'eth0', ifindex: readIfindex('eth0'), addresses: [{ local: '10.7.0.1' }] };
  netlinkWorker.say({ kind: 'host-observed', nics: [observed as unknown as NicObservation], missing: [] });
  const action: Action =
    of === 'frames'
      ? { kind: 'send-frame', nic: 'eth0', bytes: numberedFrame(1) }
      : { kind: 'send-datagram', nic: 'eth0', from: '10.7.0.1', to: '10.7.0.1', bytes: new Uint8Array(1000) };
  const results: [first: string | undefined, overflows: number][] = [];
  for (const count of [100, 20_000, 100]) {
    inputs.length = 0;
    for (let i = 0; i < count; i++) driver.perform([action]);
    for (let seen = -1; seen < inputs.length; await sleep(100)) seen = inputs.length;
    const received = kinds(inputs).filter((kind) => kind.includes('receive'));
    results.push([received[0], received.filter((kind) => kind === 'receive-overflowed').length]);
  }
  await driver.close();
  ip('address del 10.7.0.1/24 dev eth0');
  return results;
}

/** Blocks the thread in the middle of an event loop turn in which a wake-up is due. */
export async function stallWithinTurn() {
  const { driver, inputs, start, during } = open();
  await start();
  await sleep(50);
  let slept = false;
  during((input) => {
    if (slept || input.kind !== 'counters-read') return;
    slept = true;
    inputs.length = 0;
    driver.wakeAt(driver.now() - 5);
    block(300);
  });
  await until(() => slept && kinds(inputs).includes('woke'));
  await driver.close();
  return kinds(inputs).filter((kind) => kind === 'stalled' || kind === 'woke');
}

/** Returns how many ARP frames were delivered before the next `woke`, in a flood that sends another for each one. */
export async function flood() {
  const { driver, start, during } = open(100, { realTime: false });
  await start();
  const frame: Action = {
    kind: 'send-frame',
    nic: 'eth0',
    bytes: gratuitousArpRequest('02:00:00:00:00:01', '10.7.0.9'),
  };
  let frames = 0;
  let hasWoken = false;
  during(({ kind }) => {
    hasWoken ||= kind === 'woke';
    if (kind !== 'frame-received' || hasWoken || ++frames > 50_000) return;
    for (const end = driver.now() + 0.1; driver.now() < end;);
    driver.perform([frame]);
  });
  driver.perform(Array.from({ length: 200 }, () => frame));
  await until(() => frames > 0);
  driver.wakeAt(driver.now());
  await until(() => hasWoken, 20_000);
  await driver.close();
  return frames;
}

/** Records where each action is dispatched, to show that `exit` waits for the netlink worker and is performed last. */
export async function performing() {
  const { driver, netlinkWorker, local, inputs, start, during } = open();
  await start();
  let depth = 0;
  let nested = 0;
  during(() => {
    if (depth > 0) nested++;
    depth++;
    // An observation that arrives while an input is being handled must be delivered after that input, not nested in it.
    if (inputs.length === 1) netlinkWorker.say({ kind: 'host-observed', nics: [], missing: ['eth9'] });
    depth--;
  });
  inputs.length = 0;
  netlinkWorker.say({ kind: 'host-changed', id: 1, undone: false });
  driver.perform([
    { kind: 'change-host', id: 7, steps: [] },
    { kind: 'send-frame', nic: 'eth0', bytes: numberedFrame(9) },
    { kind: 'persist', record: { switch: null } },
    { kind: 'journal', entry: { at: 0, event: 'node-stopping', cause: 'asked' } },
    { kind: 'exit', code: 0 },
    { kind: 'journal', entry: { at: 0, event: 'settings', cause: 'late' } },
  ]);
  const beforeSettled = [...local];
  await until(() => kinds(inputs).includes('frame-received'));
  netlinkWorker.settled();
  await driver.close();
  return {
    nested,
    heard: kinds(inputs).slice(0, 2),
    posted: netlinkWorker.posted.map(({ kind }) => kind),
    beforeSettled,
    local,
  };
}

/** Records how storage, arbiter and gate actions are dispatched and answered, and that `exit` also waits for the gate. */
export async function voting(stateDir: string) {
  const gate = new MemoryPort<GateAction, GateInput>();
  const arbiter = new MemoryPort<ArbiterAction, ArbiterInput>();
  const { driver, netlinkWorker, local, inputs, start } = open(1000, { gate, arbiter, stateDir });
  gate.say({ kind: 'gate-lost', text: 'before the start' });
  await start();
  const first = kinds(inputs).slice(0, 2);
  inputs.length = 0;
  driver.perform([
    { kind: 'store', id: 5, record: { term: 1 } },
    { kind: 'ask-arbiter', id: 6, request: { ask: 'read' }, withinMs: 300 },
    { kind: 'write-gate', id: 7, held: [], leaseEnd: null },
  ]);
  await until(() => inputs.some(({ kind }) => kind === 'persisted'));
  arbiter.say({ kind: 'arbiter-answered', id: 6, answer: { outcome: 'missing' } });
  gate.say({ kind: 'gate-written', id: 7, outcome: { ok: true }, tookMs: 1 });
  driver.perform([{ kind: 'exit', code: 0 }]);
  netlinkWorker.settled();
  const beforeGate = [...local];
  gate.settled();
  await driver.close();
  const came = inputs.filter(({ kind }) => /^(?:persisted|arbiter|gate)/.test(kind));
  return { first, came, posted: [...gate.posted, ...arbiter.posted], beforeGate, local };
}

/** Runs the driver for a cluster that has no gate, arbiter or durable state record. */
export async function alone() {
  const { driver, inputs, start } = open(1000);
  await start();
  let within = 0;
  driver.perform([{ kind: 'write-gate', id: 3, held: ['10.0.0.1'], leaseEnd: driver.now() + 1000 }]);
  within = inputs.filter(({ kind }) => kind === 'gate-written').length;
  driver.perform([
    { kind: 'store', id: 1, record: null },
    { kind: 'ask-arbiter', id: 2, request: { ask: 'read' }, withinMs: 300 },
  ]);
  await until(() => inputs.some(({ kind }) => kind === 'gate-written'));
  await driver.close();
  return { within, came: inputs.filter(({ kind }) => kind === 'gate-written'), drops: driver.dropped() };
}

/**
 * Sends a heartbeat to the node's own address while the first observation is being handled, and returns the datagrams
 * received.
 */
export async function heartbeat() {
  ip('address add 10.7.0.1/24 dev eth0');
  const addresses = [{ address: '10.7.0.1', nics: ['eth0'] }];
  const { driver, netlinkWorker, inputs, start, during } = open(1000, { heartbeat: { port: 7789, addresses } });
  during((input) => {
    if (input.kind !== 'host-observed') return;
    driver.perform([
      { kind: 'send-datagram', nic: 'eth0', from: '10.7.0.1', to: '10.7.0.1', bytes: new Uint8Array([7]) },
    ]);
  });
  await start();
  const observed = { nic: 'eth0', ifindex: readIfindex('eth0'), addresses: [{ local: '10.7.0.1' }] };
  netlinkWorker.say({ kind: 'host-observed', nics: [observed as unknown as NicObservation], missing: [] });
  await sleep(50);
  await driver.close();
  ip('address del 10.7.0.1/24 dev eth0');
  return {
    heard: inputs.flatMap((input) => (input.kind === 'datagram-received' ? [[...input.bytes]] : [])),
    drops: driver.dropped(),
  };
}

/**
 * Returns the inputs delivered within the same event loop turn when an input from the netlink worker makes the state
 * machine request an immediate wake-up.
 */
export async function following(input: NetlinkWorkerInput) {
  const { driver, netlinkWorker, inputs, start, during } = open(1000);
  await start();
  during(({ kind }) => kind === input.kind && driver.wakeAt(driver.now()));
  inputs.length = 0;
  netlinkWorker.say(input);
  const heard = kinds(inputs).filter((kind) => kind === input.kind || kind === 'woke');
  await driver.close();
  return heard;
}

/** Measures the delay from the requested time to `woke` for several wake-ups in the future. */
export async function waking(times: number) {
  const { driver, inputs, start, during } = open(1000);
  const late: number[] = [];
  let asked = 0;
  during((input) => {
    if (input.kind !== 'woke') return;
    late.push(driver.now() - asked);
    if (late.length < times) driver.wakeAt((asked = driver.now() + 7.3));
  });
  await start();
  driver.wakeAt((asked = driver.now() + 7.3));
  await until(() => late.length >= times, 10_000);
  await driver.close();
  return {
    late: late.sort((a, b) => a - b),
    stalls: kinds(inputs).filter((kind) => kind === 'stalled').length,
    lateness: driver.lateness(),
  };
}
