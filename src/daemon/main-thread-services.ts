/** What the main thread keeps open or watches because the cluster file says so. Under another file each that differs is made anew. */
import type bunyan from 'bunyan';
import type { ArbiterAction } from '../../drivers/arbiter/arbiter-port.js';
import { askerOf, type Asker } from '../../drivers/arbiter/asker.js';
import { arbiterOf } from '../config/arbiter.js';
import type { Cluster } from '../config/cluster.js';
import { isSame } from '../equality.js';
import { packagesWithPrograms } from '../package/programs.js';
import type { Alarms } from './alarms.js';
import { Companion } from './companion.js';
import type { ControlServer } from './control-server.js';
import type { EngineHandle } from './engine-handle.js';
import { watchEquipment } from './equipment.js';
import { awaitGroup } from './group.js';
import type { DaemonOptions } from './preflight.js';
import { askReader } from './reader.js';
import type { Runners } from './runners.js';

export interface Household extends DaemonOptions {
  node: string;
  keys: () => readonly Uint8Array[];
  engine: EngineHandle;
  runners: Runners;
  alarms: Alarms;
  log: () => bunyan;
}

export class Attendants {
  readonly #house: Household;
  readonly #companion: Companion;
  #cluster: Cluster | null = null;
  #asker: Promise<Asker | null> = Promise.resolve(null);
  #server: ControlServer | null = null;
  #endGroup = (): void => undefined;
  #endEquipment = (): void => undefined;

  constructor(house: Household) {
    this.#house = house;
    this.#companion = new Companion(house.alarms);
  }

  /** At the start, and before the engine takes another file. Nothing is waited for. */
  follow(cluster: Cluster): void {
    const { node, shadow, keys, engine, runners } = this.#house;
    const before = this.#cluster;
    this.#cluster = cluster;
    if (!isSame(before ? arbiterOf(before) : undefined, arbiterOf(cluster))) {
      void this.#asker.then((asker) => asker?.close());
      this.#asker = askerOf({ cluster, node, keys: keys() });
    }
    if (!shadow && packagesWithPrograms(cluster).some(({ nodes }) => nodes.includes(node))) runners.openKeeper();
    if (!isSame(before?.fenceAgents, cluster.fenceAgents)) this.#describeAgents(cluster);
    if (before?.group !== cluster.group) this.#share();
    this.#assign();
    this.#endEquipment();
    this.#endEquipment = watchEquipment(cluster, node, (input) => engine.send({ ask: 'take', input }));
  }

  /** From now on the file's group may use that socket, and the companion does. */
  attend(server: ControlServer): void {
    this.#server = server;
    this.#share();
    this.#assign();
  }

  async askArbiter(action: ArbiterAction): Promise<void> {
    const answer = (await (await this.#asker)?.ask(action)) ?? { outcome: 'unknown', text: 'there is no arbiter' };
    this.#house.engine.send({ ask: 'take-answer', input: { kind: 'arbiter-answered', id: action.id, answer } });
  }

  async close(): Promise<void> {
    this.#endEquipment();
    this.#endGroup();
    await this.#companion.close();
  }

  /** A shadow tells nobody anything, and moves nothing. */
  #assign(): void {
    const { node, shadow, config, runDir, stateDir } = this.#house;
    const cluster = this.#cluster;
    if (shadow || cluster === null || this.#server === null) return;
    this.#companion.assign({ cluster, node, config, runDir, stateDir });
  }

  #share(): void {
    const { alarms } = this.#house;
    const [server, group] = [this.#server, this.#cluster?.group];
    this.#endGroup();
    alarms.clear('group');
    server?.unshare();
    if (server === null || group === undefined) return;
    const refuse = (why: string): void => alarms.raise('group', why);
    const share = (gid: number): void => {
      try {
        server.share(gid);
        alarms.clear('group');
      } catch (error) {
        refuse(`group: the control socket cannot be given to ${group}: ${(error as Error).message}`);
      }
    };
    this.#endGroup = awaitGroup(group, share, refuse);
  }

  /** Fence agents take their time to tell of themselves: the daemon runs meanwhile. */
  #describeAgents(cluster: Cluster): void {
    const { engine, log } = this.#house;
    if (cluster.fenceAgents.length === 0) return;
    askReader({ ask: 'agents', cluster }).then(
      ({ findings, traits }) => {
        if (!isSame(this.#cluster?.fenceAgents, cluster.fenceAgents)) return;
        engine.send({ ask: 'take', input: { kind: 'agents-described', agents: traits } });
        for (const { text, fix } of findings) log().warn(`${text}; ${fix}`);
      },
      (error: Error) => log().warn(`the fence agents were not asked for their metadata: ${error.message}`),
    );
  }
}
