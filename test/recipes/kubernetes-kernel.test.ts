/** Runs docs/samples/kubernetes.yaml against HTTPS servers that imitate kube-apiserver. Each test continues from the last. */

import { rmSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { LabCertificates } from '../../drivers/namespaces/certificates.js';
import { CLIENT, PATIENCE, readSample, reasonToSkip, SampleLab } from './sample-lab.js';

const NODES = ['alpha', 'beta', 'gamma'];
const ADDRESS = '10.77.0.110';
/**
 * Like kube-apiserver, the stand-in has a private authority, asks for an optional client certificate, and gives anonymous
 * clients only its health and its version.
 */
const API_SERVER = `
import http.server, os, ssl, sys
name, cert, key, authority, unready = sys.argv[1:]
class Api(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        codes = {'/readyz': 500 if os.path.exists(unready) else 200, '/version': 200}
        self.send_response(codes.get(self.path, 403)); self.end_headers(); self.wfile.write(name.encode())
tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=authority)
tls.verify_mode = ssl.CERT_OPTIONAL; tls.load_cert_chain(cert, key)
server = http.server.ThreadingHTTPServer(('', 6443), Api, False)
server.socket = tls.wrap_socket(server.socket, server_side=True)
server.socket.bind(server.server_address); server.server_activate(); server.serve_forever()`;
const KUBECTL = `
import ssl, sys, urllib.request as web
print(web.urlopen('https://${ADDRESS}:6443/version', timeout=1, context=ssl.create_default_context(cafile=sys.argv[1])).read().decode())`;
const reason = reasonToSkip('openssl', 'python3');

describe.skipIf(reason !== null)(`the Kubernetes recipe ${reason ?? ''}`, () => {
  const lab = new SampleLab();
  let certificates: LabCertificates;
  const expectAnswerFrom = (...nodes: string[]): Promise<void> =>
    vi.waitFor(async () => {
      const answer = await lab.run('client', 'python3', '-c', KUBECTL, certificates.path('authority.pem'));
      expect(nodes).toContain(answer.trim());
    }, PATIENCE);
  const startApiServer = (node: string): void => {
    const files = ['server.pem', 'server.key', 'authority.pem'].map((name) => certificates.path(name));
    lab.spawn(node, 'python3', '-c', API_SERVER, node, ...files, lab.pathOf(node, 'unready'));
  };

  beforeAll(async () => {
    const nodes = Object.fromEntries(NODES.map((node) => [node, { eth0: 'lan' }]));
    await lab.buildFor(readSample('kubernetes.yaml'), { switches: ['lan'], nodes, clients: { client: CLIENT } });
    certificates = await LabCertificates.make(lab.pathOf('alpha', 'pki'), [ADDRESS]);
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
  });
  afterAll(() => lab.destroy());

  it('the address is up before any API server exists, as kubeadm init needs', async () => {
    await lab.waitForOwner(ADDRESS, 'alpha');
    startApiServer('alpha');
    await expectAnswerFrom('alpha');
    for (const node of ['beta', 'gamma']) startApiServer(node);
    await lab.waitUntilHealthy(['alpha']);
  });

  it('the address leaves an API server that still listens but is not ready', async () => {
    writeFileSync(lab.pathOf('alpha', 'unready'), '');
    // Either node may be the first whose check passes.
    await expectAnswerFrom('beta', 'gamma');
    rmSync(lab.pathOf('alpha', 'unready'));
    await lab.waitUntilHealthy(['alpha']);
  });

  it('the address leaves a node that loses power', { tags: 'release' }, async () => {
    const active = await vi.waitUntil(() => lab.currentOwner(ADDRESS), PATIENCE);
    await lab.injectFault({ fault: 'power-off', node: active });
    await expectAnswerFrom(...NODES.filter((node) => node !== active));
    expect(lab.overlaps()).toEqual([]);
  });
});
