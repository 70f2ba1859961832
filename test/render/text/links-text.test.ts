import { expect, test } from 'vitest';
import type { LinkFaultStatus, LinkQualityStatus } from '../../../src/core/reporting/link-status.js';
import { noColors } from '../../../src/render/text/colors.js';
import { connectivityByNetwork, hasFault } from '../../../src/render/text/connectivity.js';
import { faultSentence } from '../../../src/render/text/fault-text.js';
import { formatLoss } from '../../../src/render/text/link-words.js';
import { linksText } from '../../../src/render/text/links-text.js';
import { connectivityMatrixText, connectivityText } from '../../../src/render/text/matrix-text.js';
import { cleanPaths, daemonWithQuality, LOSSY } from './lossy-status.js';

const CLEAN: LinkQualityStatus = { isTesting: false, paths: cleanPaths(), faults: [] };
const matrixOf = (quality: LinkQualityStatus) => connectivityByNetwork(daemonWithQuality(quality))[0]!;

test('baton links shows the link, the bond ports and the paths of each interface, and the fault', () => {
  expect(linksText(daemonWithQuality(LOSSY), noColors).join('\n')).toMatchInlineSnapshot(`
    "eth0  primary interface of network public, up for 0 ms
      addresses      none
      packets        0 received, 0 sent
      receives from  no other interface
      received by    no other interface
      link           10 Gbit/s, switch sw-a, port Gi1/0/7
      errors         1 200 receive, 1 200 CRC
      paths          interface   loss to it  loss from it  round trip   jitter
                     alpha/eth1          5%            0%     0.21 ms  0.03 ms
                     beta/eth0           5%            0%     0.21 ms  0.03 ms
                     beta/eth1           5%            0%     0.21 ms  0.03 ms
      avoided        interface eth0, which has recently lost frames; ends in 5 min

    eth1  standby interface of network public, up for 0 ms
      addresses      none
      packets        0 received, 0 sent
      receives from  no other interface
      received by    no other interface
      port ens1      100 Mbit/s, half duplex, switch sw-b, port Gi1/0/7
                     errors: 1 200 receive, 1 200 CRC
      port ens2      10 Gbit/s, switch sw-c, port 1
      paths          interface   loss to it  loss from it  round trip   jitter
                     alpha/eth0          0%            5%     0.21 ms  0.03 ms
                     beta/eth0           0%            0%     0.21 ms  0.03 ms
                     beta/eth1           0%            0%     0.21 ms  0.03 ms

    On network public, alpha/eth0 loses 5% of the frames that it sends (switch sw-a, port Gi1/0/7).
    Check the outbound direction of the interface, its cable and its switch port."
  `);
});

test('the matrix shows loss, round-trip times and switch ports, and not the age of the last frame', () => {
  expect(connectivityText(daemonWithQuality(LOSSY).status, [matrixOf(LOSSY)], noColors).join('\n'))
    .toMatchInlineSnapshot(`
    "network public, full polling
    Loss
    sender ↓ receiver →  alpha/eth0  alpha/eth1  beta/eth0  beta/eth1
    alpha/eth0                    -          5%         5%         5%
    alpha/eth1                   0%           -         0%         0%
    beta/eth0                    0%          0%          -         0%
    beta/eth1                    0%          0%         0%          -

    Round-trip time
    sender ↓ receiver →  alpha/eth0  alpha/eth1  beta/eth0  beta/eth1
    alpha/eth0                    -     0.21 ms    0.21 ms    0.21 ms
    alpha/eth1              0.21 ms           -    0.21 ms    0.21 ms
    beta/eth0               0.21 ms     0.21 ms          -    0.21 ms
    beta/eth1               0.21 ms     0.21 ms    0.21 ms          -

    interface   speed                    switch  port
    alpha/eth0  10 Gbit/s                sw-a    Gi1/0/7
    alpha/eth1  .                        .       .
      ens1      100 Mbit/s, half duplex  sw-b    Gi1/0/7
      ens2      10 Gbit/s                sw-c    1
    beta/eth0   10 Gbit/s                sw-a    Gi1/0/8
    beta/eth1   10 Gbit/s                sw-b    Gi1/0/8

    On network public, alpha/eth0 loses 5% of the frames that it sends (switch sw-a, port Gi1/0/7).
    Check the outbound direction of the interface, its cable and its switch port."
  `);
});

test.each<[string, Partial<LinkQualityStatus>, RegExp, boolean]>([
  ['no loss', {}, /Every interface can reach every other interface on network public\.$/, false],
  [
    'loss that is not located',
    { paths: LOSSY.paths },
    /On network public, 5% of the frames from alpha.eth0 .* 2 other paths/,
    true,
  ],
  ['a running test', { isTesting: true }, /public, but a frame was lost/, false],
  [
    'congestion',
    { paths: cleanPaths().map((one) => ({ ...one, state: 'congested' })) },
    /but 12 paths are congested/,
    false,
  ],
  [
    'slight loss',
    { paths: cleanPaths().map((one) => ({ ...one, lossRatio: 0.001 })) },
    /but 12 paths lost a few/,
    false,
  ],
])('the conclusion of the matrix reflects %s', (_, quality, conclusion, isFault) => {
  const matrix = matrixOf({ ...CLEAN, ...quality });
  const text = connectivityText(daemonWithQuality(CLEAN).status, [matrix], noColors).join(' ');
  expect(text).toMatch(conclusion);
  expect([hasFault(matrix), text.includes('Every interface')]).toEqual([isFault, !isFault]);
});

test.each<[LinkFaultStatus, string]>([
  [
    {
      kind: 'interface',
      nic: 'alpha/eth1',
      direction: 'receives',
      lossRatio: 0.2,
      isOnlyLarge: true,
      attachments: [
        { switch: 'sw-b', port: 'Gi1/0/7' },
        { switch: 'sw-c', port: '1' },
      ],
    },
    'alpha/eth1 loses 20% of the full-size frames that it receives (switch sw-b, port Gi1/0/7; switch sw-c, port 1).',
  ],
  [
    { kind: 'trunk', sides: [['alpha/eth0', 'beta/eth0'], ['gamma/eth1']], switches: [['sw-a'], []], lossRatio: 0.2 },
    'between switch sw-a (alpha/eth0, beta/eth0) and the switch of gamma/eth1 are lost',
  ],
  [{ kind: 'path', from: 'alpha/eth0', to: 'beta/eth0', lossRatio: 0.012 }, 'The fault could be at either end'],
])('the sentence for the fault %j says where it is', (fault, text) => {
  expect(faultSentence(fault)).toContain(text);
});

test('a routed network has a matrix of its measured paths, in which an unmeasured pair is not a fault', () => {
  const daemon = daemonWithQuality({ ...CLEAN, paths: cleanPaths(['alpha/eth0', 'beta/eth0']) });
  Object.assign(daemon.status.nets[0]!, { routed: true, hearing: [] });
  const text = connectivityText(daemon.status, connectivityByNetwork(daemon), noColors).join('\n');
  expect(text).toMatch(/routed.*0%.*0\.21 ms.*No measured path is lossy on network public\.$/s);
  expect(text).not.toContain('lost');
});

test('the matrix of a large network fits into 100 columns and has every path', () => {
  const nics = ['alpha', 'beta', 'gamma', 'delta', 'omega'].flatMap((node) => [`${node}/eth0`, `${node}/eth1`]);
  const lines = connectivityMatrixText(matrixOf({ ...CLEAN, paths: cleanPaths(nics) }), noColors);
  expect(lines.filter((line) => line.length > 100)).toEqual([]);
  expect(lines.join('\n').match(/0\.21 ms/g)).toHaveLength(90);
});

test('loss is rounded, but never to zero', () => {
  expect([0, 0.0001, 0.001, 0.052, 0.204, 1].map(formatLoss)).toEqual(['0%', '<0.1%', '0.1%', '5.2%', '20%', '100%']);
});

test('frames that the kernel dropped are not counted as errors', () => {
  const daemon = daemonWithQuality(CLEAN);
  daemon.status.nics[0]!.link = { errors: { rx: 0, tx: 0, rxCrc: 0, rxDropped: 10, txDropped: 2 } };
  expect(linksText(daemon, noColors).join('\n')).toMatch(/^ {2}errors +none\n {2}dropped +10 incoming, 2 outgoing$/m);
});
