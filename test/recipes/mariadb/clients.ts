/** Clients that keep writing through the virtual IP, and record which writes MariaDB has acknowledged. */

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

/** Prints the name of each write and the server that acknowledged it, in one system call, so that a kill cannot tear the line. */
const CLIENT = `
import itertools, os, pymysql, sys, time
prefix, statement, patience, pause = sys.argv[1], sys.argv[2], float(sys.argv[3]), float(sys.argv[4])
cursor = None
for number in itertools.count():
    try:
        if cursor is None:
            cursor = pymysql.connect(host='10.77.0.100', user='app', password='PASSWORD', database='app', autocommit=True,
                                     connect_timeout=0.5, read_timeout=patience, write_timeout=patience).cursor()
            cursor.execute('SELECT @@hostname')
            server = cursor.fetchone()[0]
        name = f'{prefix}_{number}'
        cursor.execute(statement.replace('NAME', name))
        os.write(1, f'{name} {server}\\n'.encode())
    except pymysql.Error:
        cursor = None
    time.sleep(pause)`;

const INSERT = "INSERT INTO writes VALUES ('NAME')";

const KINDS = {
  /** This client reconnects soon after a failover. */
  impatient: { statement: INSERT, patienceS: 2, pauseS: 0.08 },
  /** This client is still listening if a server acknowledges a write long after it has lost the package. */
  patient: { statement: INSERT, patienceS: 40, pauseS: 0.08 },
  ddl: { statement: 'CREATE TABLE NAME (id int PRIMARY KEY)', patienceS: 10, pauseS: 0.7 },
};

export type ClientKind = keyof typeof KINDS;

export interface AcknowledgedWrite {
  /** The name of the row or table. */
  name: string;
  server: string;
  kind: ClientKind;
}

export class Clients {
  readonly acknowledged: AcknowledgedWrite[] = [];
  readonly #onClient: readonly string[];
  #running: ChildProcess[] = [];
  #started = 0;

  /** `onClient` are the arguments of `ip` that run a program on the client. */
  constructor(onClient: readonly string[]) {
    this.#onClient = onClient;
  }

  start(...kinds: ClientKind[]): void {
    for (const kind of kinds) {
      const { statement, patienceS, pauseS } = KINDS[kind];
      const args = [`${kind}${++this.#started}`, statement, String(patienceS), String(pauseS)];
      const child = spawn('ip', [...this.#onClient, 'python3', '-B', '-c', CLIENT, ...args], {
        stdio: ['ignore', 'pipe', 'inherit'],
      });
      createInterface(child.stdout).on('line', (line) => {
        const [name, server] = line.split(' ') as [string, string];
        this.acknowledged.push({ name, server, kind });
      });
      this.#running.push(child);
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#running.filter((child) => child.kill('SIGKILL')).map((child) => once(child, 'close')));
    this.#running = [];
  }
}
