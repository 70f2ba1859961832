/** Two MariaDB servers that are set up by the commands of docs/recipes/mariadb.md, with their faults and their judge. */

import { loadNftRules } from '../../../drivers/namespaces/shell.js';
import type { DebianMachine } from '../../deb/machine.js';
import { waitUntil } from '../../kit/wait.js';
import { DatabaseSite, stepsOfSection } from '../database-site.js';
import { Clients, type ClientKind } from './clients.js';

export const SCRIPT = '/usr/local/sbin/baton-mariadb';

const PAGE = 'docs/recipes/mariadb.md';
const REDIS = ['redis-server', 'redis-sentinel'];
/** A retry after failed starts can wait for a back-off of a minute. */
const RECOVERY = { withinMs: 180_000 };

/** Each fault has a command that injects it on a server, and one that repairs it. */
const COMMAND_FAULTS = {
  /** systemd restarts the server. */
  crash: ['systemctl kill --signal KILL mariadb', 'true'],
  shutdown: ['systemctl stop --no-block mariadb', 'systemctl start --no-block mariadb'],
  freeze: ['systemctl kill --kill-whom main --signal STOP batond', 'systemctl kill --signal CONT batond'],
  /** A report that locks the table keeps a replica from applying what it receives. */
  lag: [
    'systemd-run --collect --unit report mariadb -e "LOCK TABLES app.writes READ; DO SLEEP(600)"',
    'systemctl stop report',
  ],
  move: ['systemd-run --collect baton package move db', 'true'],
} as const;

export type FaultKind = keyof typeof COMMAND_FAULTS | 'power-off' | 'reboot' | 'isolate' | 'block-replication';

export interface Fault {
  kind: FaultKind;
  server: DebianMachine;
}

export class MariadbPair extends DatabaseSite {
  readonly clients = new Clients(this.onClient);
  /** The faults that have not been repaired. */
  readonly faults = new Set<Fault>();
  readonly #forgotten = new Set<string>();

  constructor() {
    super({ alpha: REDIS, beta: REDIS, gamma: ['mariadb', ...REDIS] });
  }

  /** Follows the page up to its first failover. */
  async setUp(): Promise<void> {
    await this.boot();
    await this.follow(stepsOfSection(PAGE, 'Setting it up'));
    await this.waitUntilHealthy();
    await this.follow(stepsOfSection(PAGE, 'Testing it').slice(0, 2));
    await this.sql(this.site.alpha, 'CREATE TABLE app.writes (name varchar(40) PRIMARY KEY)');
  }

  /** Follows the rest of the page's test, which cuts the power to alpha. */
  async followFailover(): Promise<void> {
    await this.follow(stepsOfSection(PAGE, 'Testing it').slice(2));
    this.faults.add({ kind: 'power-off', server: this.site.alpha });
  }

  sql(server: DebianMachine, statement: string): Promise<string> {
    return server.runAsync(`mariadb -NB <<'END'\n${statement}\nEND`);
  }

  peerOf(server: DebianMachine): DebianMachine {
    return server === this.site.alpha ? this.site.beta : this.site.alpha;
  }

  /** The server that acknowledged the last write. */
  get primary(): DebianMachine {
    return this.server(this.clients.acknowledged.at(-1)?.server);
  }

  async startClients(...more: ClientKind[]): Promise<void> {
    this.clients.start('impatient', 'impatient', 'patient', ...more);
    await this.waitForWrites();
  }

  /** Waits until the clients have had some more writes acknowledged, by this server if one is given. */
  async waitForWrites(server?: DebianMachine, kind: ClientKind = 'impatient'): Promise<void> {
    const { acknowledged } = this.clients;
    const since = acknowledged.length;
    const isWanted = (write: (typeof acknowledged)[number]): boolean =>
      write.kind === kind && (server === undefined || write.server === server.name);
    // Each client may still report a write from before the call.
    const haveArrived = (): boolean => acknowledged.slice(since).filter(isWanted).length > 4;
    await waitUntil(`${server?.name ?? 'a server'} acknowledges writes`, haveArrived, RECOVERY);
  }

  async inject(kind: FaultKind, server: DebianMachine): Promise<Fault> {
    const fault = { kind, server };
    this.faults.add(fault);
    if (kind === 'isolate' || kind === 'block-replication') await this.#filterSwitch();
    else if (kind === 'power-off') await this.site.cutPower(server);
    else if (kind === 'reboot') await (server.isOn ? this.site.shutDown(server) : undefined);
    else await server.tryAsync(COMMAND_FAULTS[kind][0]);
    return fault;
  }

  async repair(fault: Fault): Promise<void> {
    const { kind, server } = fault;
    this.faults.delete(fault);
    if (kind === 'isolate' || kind === 'block-replication') return this.#filterSwitch();
    if (kind !== 'power-off' && kind !== 'reboot') await server.tryAsync(COMMAND_FAULTS[kind][1]);
    else if (!server.isOn) await this.site.restorePower(server);
  }

  async repairAll(): Promise<void> {
    for (const fault of this.faults) await this.repair(fault);
  }

  /** The switch drops only what it forwards, so the clients still reach every server. */
  #filterSwitch(): Promise<void> {
    const rules = [...this.faults].flatMap(({ kind, server }) => {
      if (kind === 'isolate') return [`iifname ${server.name}-eth0 drop`, `oifname ${server.name}-eth0 drop`];
      return kind === 'block-replication' ? ['tcp dport 3306 drop', 'tcp sport 3306 drop'] : [];
    });
    const chain = ['type filter hook forward priority 0', ...rules].join('; ');
    return loadNftRules(this.site.lan.name, `flush ruleset\ntable bridge faults { chain forward { ${chain}; }; }\n`);
  }

  /** Returns the acknowledged writes that the server lacks. */
  async lostWrites(server: DebianMachine = this.primary): Promise<string[]> {
    const names = this.clients.acknowledged.map(({ name }) => name);
    const stored = new Set((await this.sql(server, 'SELECT name FROM app.writes; SHOW TABLES IN app')).split('\n'));
    return names.filter((name) => !stored.has(name) && !this.#forgotten.has(name));
  }

  async forgetLostWrites(): Promise<void> {
    for (const name of await this.lostWrites()) this.#forgotten.add(name);
  }

  /**
   * Waits until the package could fail over again, and rebuilds the replica if the script asks for that. Returns
   * whether it did.
   */
  async restoreReplica(): Promise<boolean> {
    let wasRebuilt = false;
    const isRestored = async (): Promise<boolean> => {
      const { primary } = this;
      const replica = this.peerOf(primary);
      const { ok, text } = await replica.tryAsync(`${SCRIPT} check`);
      if (text.includes('Run: baton-mariadb rebuild')) {
        await replica.runAsync(`${SCRIPT} rebuild`);
        wasRebuilt = true;
      }
      const waits = await primary.tryAsync(`mariadb -NBe "SHOW STATUS LIKE 'Rpl_semi_sync_master_status'"`);
      if (!ok || !waits.text.endsWith('ON')) return false;
      // The bans and the back-off of one history would otherwise delay the next.
      return (await primary.tryAsync('baton package reset-failed db; baton package move db --dry-run')).ok;
    };
    await waitUntil('the replica is ready to take over', isRestored, { ...RECOVERY, everyMs: 1000 });
    return wasRebuilt;
  }

  override async remove(): Promise<void> {
    await this.clients.stop();
    await super.remove();
  }
}
