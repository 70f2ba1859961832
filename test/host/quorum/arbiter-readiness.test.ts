import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, vi } from 'vitest';
import type { Arbiter, Cluster } from '../../src/config/cluster.js';
import { arbiterFindings, ofEachNode } from '../../src/daemon/arbiter-readiness.js';

const cluster = (arbiter: Arbiter, packages = [{ name: 'web' }]): Cluster =>
  ({ packages, quorum: { arbiter, onArbiterLoss: 'keep', startWaitMs: 0 } }) as unknown as Cluster;
const disk: Arbiter = { kind: 'disk', paths: ['/dev/none'] };
const folder = mkdtempSync(join(tmpdir(), 'baton-certificate-'));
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
afterAll(() => rmSync(folder, { recursive: true }));

describe('an arbiter that can be asked', () => {
  it.each<[string, Cluster]>([
    ['none', { packages: [{ name: 'web' }] } as unknown as Cluster],
    ['quorum: none', { packages: [{ name: 'web' }], quorum: 'none' } as unknown as Cluster],
    ['an etcd', cluster({ kind: 'etcd', endpoints: [] })],
    ['an etcd over TLS', cluster({ kind: 'etcd', endpoints: [], ca: pem, cert: pem, key: pem })],
    ['any, where no package wants its vote', cluster(disk, [])],
  ])('%s', (_, given) => {
    expect(arbiterFindings(given)).toEqual([]);
  });

  it.each(['ca', 'cert', 'key'] as const)('an unreadable %s is named, and no reason to stay down', (field) => {
    const given = cluster({ kind: 'etcd', endpoints: [], [field]: '/none.pem' });
    const text = expect.stringMatching(new RegExp(`etcd\\.${field}: ENOENT.*/none\\.pem`)) as string;
    expect(arbiterFindings(given)).toMatchObject([{ severity: 'error', text }]);
  });

  it('a certificate that is over is named before the connection that was made with it ends', () => {
    vi.setSystemTime('2127-01-01');
    try {
      const found = arbiterFindings(cluster({ kind: 'etcd', endpoints: [], cert: pem }));
      expect(found.map(({ text }) => text)).toEqual([expect.stringMatching(/etcd\.cert: .* is over since .* 2126/)]);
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
])('%s of %d nodes: an etcd that is not the same for all is named', (endpoint, count, found) => {
  const nodes = Array.from<Cluster['nodes'][number]>({ length: count });
  expect(ofEachNode({ nodes }, [endpoint])).toHaveLength(found);
});
