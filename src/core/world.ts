/** What every stage may look at besides its own state: the cluster file in force, the host, and what is heard. */
import type { Cluster, ClusterNode } from './config/cluster.js';
import type { Part } from './frame/part.js';
import type { Cipher, KeyId, Seal } from './frame/seal.js';
import type { Ms, NicObservation } from './input.js';
import type { Version } from './membership/document.js';
import type { RunningFile } from './revision.js';

/** A heartbeat of a peer that was admitted: good seal, present session, this cluster file, not heard before. */
export interface HeardBeat {
  node: string;
  /** Of the peer's daemon, 16 hex digits. */
  incarnation: string;
  sequence: number;
  /** Those that the health stage has no use for. */
  parts: Part[];
}

/** What this node has of one package. */
export interface Job {
  /** `suspended`: the lease is over, addresses are off, it goes on if the same epoch may be served again. */
  state: 'halted' | 'starting' | 'running' | 'halting' | 'suspended';
  /** Of the placement that it serves or served last; null: none since the daemon's start. */
  epoch: Version | null;
  since: Ms;
  /**
   * The kernel has, or may have, one of its floating addresses, the gate may let one speak, or one of its programs is not halted.
   * False only once all were seen to be gone (rules N5, R5).
   */
  held: boolean;
  /** It is held for the sake of its programs alone: no address of it is here. */
  isDark?: true;
  /** While it halts: addresses stay until the programs behind them are halted. `mute`: they never answered. */
  draining?: 'answering' | 'mute';
  /** It was announced on a NIC that was down, where nobody heard it. */
  isUntold?: true;
  /** One of its programs is being started or halted. */
  isBusy?: true;
  /** Something of an exclusive package is not seen gone, and baton has nothing left to try (rule X5). */
  isUnclean?: true;
  /** While the document speaks of maintenance: gate and watchdog go by the lease (rule K3). */
  isLeased?: true;
  /** Its programs failed in `epoch`. `here`: another node may try. `everywhere`: the package is to be disabled. */
  failure?: 'here' | 'everywhere';
}

export interface World {
  readonly cluster: Cluster;
  /** This node's part of the cluster file. */
  readonly self: ClusterNode;
  /** Which text and revision `cluster` is. The change stage writes it. */
  file: RunningFile;
  /** Of baton: `0.2.0`. */
  readonly version: string;
  /** 16 hex digits, random per start of the daemon. */
  readonly incarnation: string;
  /** What the key file held at the daemon's start, the newest last; `keys-read` tells of what it holds later. */
  readonly keys: readonly KeyId[];
  readonly seal: Seal;
  readonly cipher: Cipher;
  /** Uniform in [0, 1), from the seeded generator whose state is part of the node's state. */
  readonly random: () => number;
  /** The latest observation of each existing NIC of the cluster file, and of each macvlan of its floating addresses. A NIC that is not in it is missing, or was not looked at yet. */
  readonly host: Readonly<Record<string, NicObservation>>;
  /** NICs that the hands are changing → id of the change; 0: done, but not looked at since. What `host` says of them may be out of date. */
  readonly moving: Readonly<Record<string, number>>;
  /** Beats that came with this input: health writes them, the stages after it read them, and they are gone with the step. */
  readonly heard: HeardBeat[];
  /** As `heard`: parts about cluster files, which are taken whatever file their sender runs. */
  readonly mail: { node: string; part: Part }[];
  /** Package → what this node has of it. The takeover stage writes it; what stages before it read is that of the last step. */
  readonly jobs: Record<string, Job>;
}
