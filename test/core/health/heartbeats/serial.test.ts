import { describe, expect, it } from 'vitest';
import type { Action } from '../../../../src/core/action.js';
import { sendToPeer } from '../../../../src/core/health/health.js';
import { PART_KIND } from '../../../../src/core/wire/part.js';
import { HeartbeatNetwork } from '../heartbeat-network.js';

const SETTLED_MS = 3000;

function settledWithSerial(options: ConstructorParameters<typeof HeartbeatNetwork>[0] = {}): HeartbeatNetwork {
  const wire = new HeartbeatNetwork({ serial: 115_200, ...options });
  wire.run(SETTLED_MS);
  return wire;
}

describe('the serial line as a heartbeat path', () => {
  it("the serial path is up, alongside the private and public paths, when both ends receive each other's heartbeats", () => {
    const wire = settledWithSerial();
    const alpha = wire.peers['alpha']!;
    expect(alpha.status().paths.map(({ net, kind, state }) => [net, kind, state])).toEqual([
      ['private', 'private', 'up'],
      ['public', 'public', 'up'],
      ['serial', 'serial', 'up'],
    ]);
    expect(wire.peers['beta']!.path('alpha', 'serial')).toBe('up');
  });

  it('the serial path is used only in a two-node cluster in which both nodes have a serial line', () => {
    const wire = settledWithSerial({ nodes: ['alpha', 'beta', 'gamma'] });
    expect(wire.peers['alpha']!.status().paths.some(({ kind }) => kind === 'serial')).toBe(false);
    expect(settledWithSerial({ serial: undefined as never }).lineSent).toEqual([]);
  });

  it('the serial path keeps a peer alive when no network reaches it', () => {
    const wire = settledWithSerial();
    wire.loses = () => true;
    wire.run(10_000);
    for (const [name, other] of [
      ['alpha', 'beta'],
      ['beta', 'alpha'],
    ] as const) {
      expect(wire.peers[name]!.peer(other).health).toBe('alive');
      expect(wire.peers[name]!.events('peer-health')).toHaveLength(1);
      expect(wire.peers[name]!.path(other, 'serial')).toBe('up');
    }
    wire.lineCut = true;
    wire.run(2000);
    expect(wire.peers['alpha']!.peer('beta').health).toBe('lost');
  });

  it('retransmitted messages are not sent over the serial line', () => {
    const wire = settledWithSerial();
    const alpha = wire.peers['alpha']!;
    const out: Action[] = [];
    sendToPeer(alpha.env, alpha.state, wire.now, 'beta', [], out, true);
    expect(out.map(({ kind }) => kind)).toEqual(['send-datagram']);
  });

  it('heartbeats are rerouted to the public path when the private path is silent, even if the serial line works', () => {
    const wire = settledWithSerial();
    wire.loses = (_from, _to, net) => net === 'private';
    wire.run(2000);
    expect(wire.peers['alpha']!.path('beta', 'public')).toBe('up rerouted');
    expect(wire.peers['alpha']!.alarms()).toContain('rerouted');
  });

  it('a failed serial line raises an alarm with the cause, and the alarm clears when the line recovers', () => {
    const wire = settledWithSerial();
    const alpha = wire.peers['alpha']!;
    alpha.handleInput({ kind: 'serial-changed', state: 'down', text: 'EIO: i/o error' });
    wire.run(3000);
    expect(alpha.path('beta', 'serial')).toBe('down');
    expect(alpha.events('path').at(-1)).toBe('beta serial up→down no-line');
    const alarm = alpha.status().alarms.find(({ what }) => what === 'path-down')!;
    expect(alarm.text).toBe('the serial line /dev/ttyS0 (115200 baud) to beta is down: EIO: i/o error');
    expect(wire.peers['beta']!.path('alpha', 'serial')).toBe('down');
    alpha.handleInput({ kind: 'serial-changed', state: 'up', text: '' });
    wire.run(2000);
    expect(alpha.path('beta', 'serial')).toBe('up');
    expect(alpha.alarms()).toEqual([]);
  });

  it('a node detects a looped serial line by recognizing its own heartbeats', () => {
    const wire = new HeartbeatNetwork({ serial: 115_200 });
    wire.lineLoops = true;
    wire.run(5000);
    const alpha = wire.peers['alpha']!;
    expect(alpha.path('beta', 'serial')).toBe('down');
    expect(alpha.state.dropped['serial-looped']).toBeGreaterThan(10);
    expect(alpha.status().alarms.find(({ what }) => what === 'path-down')?.text).toMatch(
      /returns this node.s own heartbeats: it is looped/,
    );
  });

  it('replayed and corrupted heartbeats on the serial line are dropped', () => {
    const wire = settledWithSerial();
    const { bytes } = wire.lineSent.findLast(({ node, at }) => node === 'alpha' && at < wire.now - 100)!;
    const beta = wire.peers['beta']!;
    const before = beta.heard.length;
    beta.handleInput({ kind: 'serial-received', bytes });
    beta.handleInput({ kind: 'serial-received', bytes });
    expect(beta.heard.length).toBe(before);
    expect(beta.state.dropped['heartbeat-replayed']).toBeGreaterThan(0);
    const damaged = bytes.slice();
    damaged[15]! += 1;
    damaged[40]! ^= 1;
    beta.handleInput({ kind: 'serial-received', bytes: damaged });
    expect(beta.state.dropped['heartbeat-seal']).toBe(1);
  });

  it.each([115_200, 38_400, 19_200])(
    'heartbeats keep the serial line busy at most half of the time at %d baud',
    (serial) => {
      const wire = settledWithSerial({ serial });
      wire.loses = () => true;
      const big = { kind: PART_KIND.append, bytes: new Uint8Array(800) };
      for (let beat = 0; beat < 100; beat++) {
        wire.peers['alpha']!.sendHeartbeat('beta', [big]);
        wire.peers['alpha']!.sendHeartbeat('beta', [{ kind: PART_KIND.grant, bytes: new Uint8Array(54) }]);
        wire.run(200);
      }
      const busy = wire.lineSent.filter(({ node, at }) => node === 'alpha' && at > 1000 + SETTLED_MS);
      const busyMs = busy.reduce((sum, { lineMs }) => sum + lineMs, 0);
      expect(busyMs).toBeLessThan(0.53 * 20_000);
      expect(busyMs).toBeGreaterThan(0.1 * 20_000);
      expect(wire.peers['alpha']!.peer('beta').health).toBe('alive');
    },
  );

  it('the serial line delivers every chunk of a large cluster state without starving other messages', () => {
    const wire = settledWithSerial();
    wire.loses = () => true;
    for (let beat = 0; beat < 60; beat++) {
      for (let index = 0; index < 4; index++) {
        wire.peers['alpha']!.sendHeartbeat('beta', [{ kind: PART_KIND.piece, bytes: new Uint8Array(850).fill(index) }]);
      }
      wire.peers['alpha']!.sendHeartbeat('beta', [{ kind: PART_KIND.append, bytes: new Uint8Array(30) }]);
      wire.run(200);
    }
    const parts = wire.peers['beta']!.heard.flatMap(({ parts }) => parts);
    const pieces = new Set(parts.filter(({ kind }) => kind === PART_KIND.piece).map(({ bytes }) => bytes[0]));
    expect([...pieces].sort()).toEqual([0, 1, 2, 3]);
    expect(parts.filter(({ kind }) => kind === PART_KIND.append).length).toBeGreaterThan(20);
    expect(wire.peers['beta']!.peer('alpha').health).toBe('alive');
  });
});
