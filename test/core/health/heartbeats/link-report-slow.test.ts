import { describe, expect, it } from 'vitest';
import { TIMING_PROFILES } from '../../../../src/config/timing.js';
import * as health from '../../../../src/core/health/health.js';
import { buildLinkReports } from '../../../../src/core/health/heartbeats/link-report.js';
import { verdictLabel as describeVerdict } from '../../../../src/core/health/interfaces/verdict.js';
import { receptionTimesInReport } from '../../../../src/core/health/poller/reception-times.js';
import {
  decodeConnectivityReport,
  decodePingTargetReport,
  encodeConnectivityReport,
  encodePingTargetReport,
  AGE_NEVER_OR_TOO_OLD,
  CONNECTIVITY_PART_KIND,
} from '../../../../src/core/wire/link-report.js';
import { heartbeatTestCluster, HeartbeatNetwork } from '../heartbeat-network.js';

const verdict = (wire: HeartbeatNetwork, node: string, nic: string): string =>
  describeVerdict(health.nicVerdict(wire.peers[node]!.state, nic));

describe('a ping target that answers a peer', () => {
  it("a NIC that cannot reach its ping target is marked down when a peer's heartbeat reports that the target is reachable", () => {
    const wire = new HeartbeatNetwork({ targets: ['10.1.0.254'] });
    wire.run(5000);
    expect(verdict(wire, 'alpha', 'eth1')).toMatch(/^up/);
    wire.answers = (node, nic) => node !== 'alpha' || nic !== 'eth1';
    wire.run(1500);
    expect(verdict(wire, 'alpha', 'eth1')).toBe('down unreachable');
    expect(verdict(wire, 'beta', 'eth1')).toMatch(/^up/);
    expect(health.isNetUp(wire.peers['beta']!.env, wire.peers['beta']!.state, 'alpha', 'public')).toBe(false);
    wire.run(20_000);
    expect(verdict(wire, 'alpha', 'eth1')).toBe('down unreachable');
    wire.answers = () => true;
    wire.run(10_000);
    expect(verdict(wire, 'alpha', 'eth1')).toMatch(/^up/);
  });

  it.each(['default', 'fast'] as const)(
    'no NIC is marked down when the ping target fails for all nodes, whenever that happens (%s timing)',
    (profile) => {
      const timing = TIMING_PROFILES[profile];
      for (let phase = 0; phase < 1; phase += 0.05) {
        const wire = new HeartbeatNetwork({ targets: ['10.1.0.254'], timing });
        // The second node starts with a delay that depends on the phase.
        wire.peers['beta']!.off = true;
        wire.run(300 * phase * 0.37);
        wire.boot('beta');
        wire.run(20 * timing.pollMs + phase * timing.pollMs);
        wire.answers = () => false;
        wire.run(30 * timing.pollMs);
        for (const node of ['alpha', 'beta']) {
          const downs = wire.peers[node]!.journal.filter(
            (it) => it.event === 'nic-health' && it.to!.startsWith('down'),
          );
          expect(downs).toEqual([]);
        }
      }
    },
  );
});

describe('the connectivity matrix in heartbeats', () => {
  it('while all NICs are being polled, heartbeats carry the NIC-to-NIC connectivity matrix to a node that receives no poll frames', () => {
    const cluster = heartbeatTestCluster({ nodes: ['alpha', 'beta', 'gamma'] });
    const wire = new HeartbeatNetwork({ nodes: ['alpha', 'beta', 'gamma'] });
    wire.run(300);
    const reports = wire.peers['alpha']!.state.nets['public']!.reports;
    expect(Object.keys(reports).sort()).toEqual(['beta/eth1', 'gamma/eth1']);
    expect(Object.keys(receptionTimesInReport(reports['beta/eth1']!)).sort()).toEqual(['alpha/eth1', 'gamma/eth1']);
    expect(cluster.nodes).toHaveLength(3);
  });

  it('a node that resumes from a stall reports no matrix until it has polled again', () => {
    const wire = new HeartbeatNetwork();
    const beta = wire.peers['beta']!;
    const hasMatrix = () =>
      buildLinkReports({ env: beta.env, state: beta.state, now: wire.now }, 1).some(
        ({ kind }) => kind === CONNECTIVITY_PART_KIND,
      );
    health.startFullRateNicPolling({ env: beta.env, state: beta.state, now: wire.now, out: [] });
    expect(hasMatrix()).toBe(true);
    beta.wake(2000);
    expect(hasMatrix()).toBe(false);
    wire.now += wire.cluster.timing.pollMs;
    expect(hasMatrix()).toBe(true);
  });

  it('the connectivity matrix is encoded to the expected bytes, and a wrong length is rejected', () => {
    const said = {
      net: 1,
      rows: [
        {
          member: 2,
          target: 1,
          lossPermille: 300,
          heard: [
            { member: 0, agoMs: 12 },
            { member: 3, agoMs: AGE_NEVER_OR_TOO_OLD },
          ],
        },
      ],
    };
    const { kind, bytes } = encodeConnectivityReport(said);
    expect([kind, Buffer.from(bytes).toString('hex')]).toEqual([
      3,
      '0001010002' + '01012c02' + '0000000c' + '0003ffff',
    ]);
    expect(decodeConnectivityReport(bytes)).toEqual(said);
    for (let length = 0; length < bytes.length; length++) {
      expect(decodeConnectivityReport(bytes.subarray(0, length))).toBe(null);
    }
    expect(decodeConnectivityReport(Uint8Array.of(...bytes, 0))).toBe(null);
  });

  it('connectivity matrix entries that exceed the size limit are omitted', () => {
    const heard = Array.from({ length: 300 }, (_, member) => ({ member, agoMs: member }));
    const { bytes } = encodeConnectivityReport({
      net: 0,
      rows: [0, 1].map((member) => ({ member, target: 0, lossPermille: 0, heard })),
    });
    expect(bytes.length).toBeLessThanOrEqual(400);
    expect(decodeConnectivityReport(bytes)!.rows.map((row) => row.heard.length)).toEqual([97]);
  });
});

it('a ping target report is encoded to the expected bytes and decoded back', () => {
  const { kind, bytes } = encodePingTargetReport({ first: 3, agoMs: [20, Infinity, -1] });
  expect([kind, Buffer.from(bytes).toString('hex')]).toEqual([2, '0003' + '0014' + 'ffff' + '0000']);
  expect(decodePingTargetReport(bytes)).toEqual({ first: 3, agoMs: [20, AGE_NEVER_OR_TOO_OLD, 0] });
  expect(decodePingTargetReport(bytes.subarray(1))).toBe(null);
});
