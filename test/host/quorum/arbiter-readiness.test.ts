import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import type { Arbiter, Cluster } from '../../../src/base/cluster.js';
import { checkArbiterCertificates, checkLoopbackArbiterEndpoints } from '../../../src/host/quorum/arbiter-readiness.js';
import { directoryForSuite } from '../../kit/scoped-directory.js';

const cluster = (arbiter: Arbiter, packages = [{ name: 'web' }]): Cluster =>
  ({ packages, quorum: { arbiter, onArbiterLoss: 'keep', startWaitMs: 0 } }) as unknown as Cluster;
const disk: Arbiter = { kind: 'disk', paths: ['/dev/none'] };
const folder = directoryForSuite('certificate');
const pem = join(folder, 'until-2126.pem');
writeFileSync(
  pem,
  `-----BEGIN CERTIFICATE-----
MIIBbzCCARWgAwIBAgIUe6A7kxdiRmplo9B0mPZeTae79p0wCgYIKoZIzj0EAwIw
DDEKMAgGA1UEAwwBdDAgFw0yNjEyMjAwNjQwMTJaGA8yMTI2MTEyNjA2NDAxMlow
DDEKMAgGA1UEAwwBdDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABOQicKM6e7W5
/3Aj//V2EtgKmsx73JBVUVvJC5KIPyxKbad9vGodSYUXb+ZbERB0tsfbukxRY8QD
wJmrQdzZXSejUzBRMB0GA1UdDgQWBBQX/nrdBgs0Ga7zpwU3RLvJk/pWZTAfBgNV
HSMEGDAWgBQX/nrdBgs0Ga7zpwU3RLvJk/pWZTAPBgNVHRMBAf8EBTADAQH/MAoG
CCqGSM49BAMCA0gAMEUCIQDYyi7UncVfZmkwM0UyLWt72BvLgTZ36WoNzEkjuFSZ
RAIgfCyu3EG8Ik5Jo/gPLepw45KGQ5CGIUGE4811eipq9ZM=
-----END CERTIFICATE-----
`,
);

describe('arbiter readiness', () => {
  it.each<[string, Cluster]>([
    ['a cluster without an arbiter', { packages: [{ name: 'web' }] } as unknown as Cluster],
    ['quorum: none', { packages: [{ name: 'web' }], quorum: 'none' } as unknown as Cluster],
    ['an etcd', cluster({ kind: 'etcd', endpoints: [] })],
    ['an etcd over TLS', cluster({ kind: 'etcd', endpoints: [], ca: pem, cert: pem, key: pem })],
    ['a missing arbiter disk in a cluster without packages', cluster(disk, [])],
  ])('the arbiter check reports no findings for %s', (_, given) => {
    expect(checkArbiterCertificates(given)).toEqual([]);
  });

  it.each(['ca', 'cert', 'key'] as const)('an unreadable etcd %s file is reported as an error finding', (field) => {
    const given = cluster({ kind: 'etcd', endpoints: [], [field]: '/none.pem' });
    const text = expect.stringMatching(new RegExp(`etcd\\.${field} cannot be loaded: ENOENT.*/none\\.pem`)) as string;
    expect(checkArbiterCertificates(given)).toMatchObject([{ severity: 'error', text }]);
  });

  it('an expired etcd client certificate is reported even if an existing connection still works', () => {
    vi.setSystemTime('2127-01-01');
    try {
      const found = checkArbiterCertificates(cluster({ kind: 'etcd', endpoints: [], cert: pem }));
      expect(found.map(({ text }) => text)).toEqual([expect.stringMatching(/etcd\.cert\) expired on .* 2126/)]);
    } finally {
      vi.useRealTimers();
    }
  });
});

it.each([
  ['http://127.0.0.1:2379', 2, 1],
  ['http://localhost:2379', 2, 1],
  ['https://[::1]:2379', 2, 1],
  ['http://10.77.0.9:2379', 2, 0],
  ['http://127.0.0.1:2379', 1, 0],
])(
  'the etcd endpoint %s in a cluster of %d nodes is flagged only if each node would reach a different etcd through it',
  (endpoint, count, found) => {
    const nodes = Array.from<Cluster['nodes'][number]>({ length: count });
    expect(checkLoopbackArbiterEndpoints({ nodes }, [endpoint])).toHaveLength(found);
  },
);
