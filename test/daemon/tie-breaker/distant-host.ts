/** A tie-breaker's host in its own subnet, behind a router and a link that delays every packet. */

import { chownSync, mkdirSync, rmSync, writeFileSync, chmodSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { compileProber, NetworkProbeProcess } from '../../../drivers/namespaces/prober.js';
import {
  BackgroundProcess,
  loadNftRules,
  runIpBatch,
  runUnchecked,
  setSysctls,
} from '../../../drivers/namespaces/shell.js';
import { Namespace } from '../../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';

export const TIE_BREAKER_ADDRESS = '10.99.0.9';
export const NOBODY = 65534;
const ONE_WAY_MS = 25;

/** Runs baton as nobody. The mounts are private, and make baton and Node readable wherever they are installed. */
const AS_NOBODY = `cd "$0"; mount --bind "$1" baton; mount --bind "$2" node; shift 2
exec setpriv --reuid ${NOBODY} --regid ${NOBODY} --clear-groups env -i HOME=home ./node baton/bin/baton.js "$@"`;

export class DistantHost {
  readonly #space = new Namespace('tie', 'far');
  readonly #folder = createTempDirectory('tie-breaker');
  /** The relay in this namespace holds each frame back on its way between the router and the host. */
  readonly #line = new Namespace('tie', 'line');
  #relay: NetworkProbeProcess | null = null;
  #router = '';
  #server: BackgroundProcess | null = null;

  /** `router` is the namespace that the nodes use as their gateway. */
  async connect(router: string): Promise<void> {
    this.#router = router;
    const far = this.#space.name;
    chmodSync(this.#folder, 0o755);
    writeFileSync(join(this.#folder, 'node'), '');
    for (const name of ['baton', 'home']) mkdirSync(join(this.#folder, name));
    chownSync(join(this.#folder, 'home'), NOBODY, NOBODY);
    await setSysctls(router, { 'net/ipv4/ip_forward': 1 });
    const line = this.#line.name;
    for (const [end, namespace] of Object.entries({ near: router, far })) {
      await runIpBatch(line, [
        `link add ${end} up type veth peer name wan netns ${namespace}`,
        `tuntap add dev ${end}-tap mode tap`,
        `link set ${end}-tap up`,
      ]);
      const chain = `type filter hook ingress device "${end}" priority 0; fwd to "${end}-tap";`;
      await loadNftRules(line, `table netdev line { chain ${end} { ${chain} }; }\n`);
    }
    const delay = `${ONE_WAY_MS}-${ONE_WAY_MS}`;
    const args = ['relay', 'near-tap', 'far', delay, 'relay', 'far-tap', 'near', delay];
    this.#relay = await NetworkProbeProcess.start(await compileProber(), line, 'line', args);
    await runIpBatch(router, ['link set wan up', 'address add 10.99.0.1/24 dev wan']);
    await runIpBatch(far, [
      'link set wan up',
      `address add ${TIE_BREAKER_ADDRESS}/24 dev wan`,
      'route add default via 10.99.0.1',
    ]);
  }

  /** Makes the router drop the packets that match any of the nftables expressions. Returns a function that undoes it. */
  async drop(...matches: string[]): Promise<() => Promise<void>> {
    const rules = matches.map((match) => `${match} drop;`).join(' ');
    await loadNftRules(
      this.#router,
      `table ip cut { chain routed { type filter hook forward priority 0; ${rules} }; }\n`,
    );
    return () => loadNftRules(this.#router, 'delete table ip cut\n');
  }

  #asNobody(args: string[]): string[] {
    const places = [this.#folder, resolve('.'), process.execPath];
    return ['netns', 'exec', this.#space.name, 'unshare', '--mount', 'sh', '-ec', AS_NOBODY, ...places, ...args];
  }

  async join(credentials: string): Promise<void> {
    const args = ['join', '-', '--tie-breaker', '--credentials', 'home/key'];
    const { code, stderr } = await runUnchecked('ip', this.#asNobody(args), credentials);
    if (code !== 0) throw new Error(stderr);
  }

  /** Returns the process ID. */
  start(): number {
    const args = ['arbiter', 'serve', '--credentials', 'home/key', '--state-dir', 'home/state'];
    this.#server = new BackgroundProcess('ip', this.#asNobody(args));
    return this.#server.pid!;
  }

  async kill(): Promise<void> {
    if (this.#server?.isRunning) process.kill(this.#server.pid!, 'SIGKILL');
    await this.#server?.ended;
  }

  loseDisk(): void {
    rmSync(join(this.#folder, 'home/state'), { recursive: true });
  }

  async remove(): Promise<void> {
    await Promise.all([this.kill(), this.#relay?.stop()]);
    this.#space.remove();
    this.#line.remove();
    removeDirectory(this.#folder);
  }
}
