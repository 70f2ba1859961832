/** All sockets and sysfs files of this node's NICs. Under a cluster file with other NICs or heartbeat addresses they are opened anew. */
import type { Input, Ms } from '../../src/input.js';
import type { HeardArp } from '../../src/takeover/concern.js';
import { Carrier } from './carrier.js';
import { CounterReader } from './counters.js';
import { randomBytes } from './crypto.js';
import { Datagrams, type HeartbeatAddress } from './datagrams.js';
import { Echo } from './echo.js';
import { Nics } from './nics.js';
import { Outbox } from './outbox.js';
import { Packets } from './packets.js';
import { monotonicMs } from './wake.js';

/** What the cluster file asks of it. */
export interface Wiring {
  nics: string[];
  arp: HeardArp;
  carrierPollMs: Ms;
  port: number;
  addresses: readonly HeartbeatAddress[];
}

export interface WireListener {
  take: (input: Input) => void;
  drop: (reason: string) => void;
  /** The thread is back to life. */
  wake: () => void;
  portTaken: ((addresses: string[]) => void) | undefined;
}

export class Wire {
  readonly wiring: Wiring;
  readonly carrier: Carrier;
  readonly counters: CounterReader;
  readonly packets: Packets;
  readonly outbox: Outbox;
  readonly echo: Echo;
  readonly datagrams: Datagrams;

  /** Throws `NodeJS.ErrnoException` without CAP_NET_RAW and CAP_NET_ADMIN. */
  constructor(wiring: Wiring, { take, drop, wake, portTaken }: WireListener) {
    const nics = new Nics(wiring.nics);
    this.wiring = wiring;
    this.packets = new Packets(nics, wiring.arp, (nic, bytes) => take({ kind: 'frame-received', nic, bytes }), drop);
    this.outbox = new Outbox(nics, drop, monotonicMs);
    this.echo = new Echo(
      nics,
      randomBytes(8),
      (nic, target) => take({ kind: 'echo-answered', nic, target }),
      drop,
      wake,
    );
    this.datagrams = new Datagrams(nics, wiring.port, wiring.addresses, take, drop, portTaken);
    this.counters = new CounterReader(nics);
    this.carrier = new Carrier(nics, (nic, state) => take({ kind: 'carrier-changed', nic, state }));
  }

  /** `enter` and `leave` are called around each batch of inputs. `beat`: as `Wake.beat`. */
  start(beat: Float64Array, enter: () => void, leave: () => void): void {
    this.packets.start(enter, leave);
    this.datagrams.start(enter, leave);
    this.carrier.hint(this.wiring.nics);
    this.carrier.start(this.wiring.carrierPollMs, beat, enter, leave);
  }

  drain(): void {
    this.packets.drain();
    this.echo.drain();
    this.datagrams.drain();
  }

  flush(): void {
    this.outbox.flush();
    this.datagrams.flush();
  }

  close(): void {
    for (const part of [this.packets, this.outbox, this.echo, this.datagrams, this.counters, this.carrier])
      part.close();
  }
}
