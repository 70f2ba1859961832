/**
 * Performs `watch-handshakes`. A packet socket sees incoming packets before the firewall and outgoing ones after it, so
 * it shows what clients get. The sockets exist only during a watch, because the kernel runs their filters on all traffic.
 */
import type { ProbeAction, ProbeInput } from '../../src/core/probe-io.js';
import { ipBytes } from '../../src/core/wire/ip.js';
import { ReceiveBatch } from './receive-batch.js';
import { AF, assembleBpf, openSocket, PACKET_TYPE, packetAddress, SOCK } from './socket.js';
import type { BpfInstruction, NativeSocket } from './socket.js';

const ETH_P_ALL = 3;
const ARPHRD_ETHER = 1;
const TCP = { protocol: 6, flagsOffset: 13, syn: 0x02, synAck: 0x12 };
const BPF = { loadWord: 0x20, loadHalf: 0x28, loadByte: 0x30, and: 0x54, jumpIfEqual: 0x15, return: 0x06 };
/** The offsets at which a filter reads a packet's metadata (SKF_AD_* in linux/filter.h). */
const METADATA = { etherType: 0xfffff000, packetType: 0xfffff004, hardwareType: 0xfffff01c };
/** The offsets in an IP header without options or extension headers. */
const IPV4 = { etherType: 0x0800, protocol: 9, source: 12, destination: 16, tcp: 20 };
const IPV6 = { etherType: 0x86dd, protocol: 6, source: 8, destination: 24, tcp: 40 };

type Direction = 'request' | 'acceptance';

export class HandshakeWatcher {
  readonly #take: (input: ProbeInput) => void;
  readonly #drop: (reason: string) => void;
  /** Each function ends one watch. */
  readonly #running = new Set<() => void>();

  constructor(take: (input: ProbeInput) => void, drop: (reason: string) => void) {
    this.#take = take;
    this.#drop = drop;
  }

  watch({ id, address, port, forMs }: ProbeAction & { kind: 'watch-handshakes' }): void {
    const acceptances = this.#open(address, port, 'acceptance');
    const requests = acceptances && this.#open(address, port, 'request');
    const close = (): void => {
      clearTimeout(timer);
      this.#running.delete(close);
      requests?.close();
      acceptances?.close();
    };
    const timer = setTimeout(() => {
      const seen = { requested: hasPacket(requests), accepted: hasPacket(acceptances) };
      close();
      this.#take({ kind: 'handshakes-watched', id, ...seen });
    }, forMs);
    this.#running.add(close);
  }

  close(): void {
    for (const close of this.#running) close();
  }

  #open(address: string, port: number, direction: Direction): NativeSocket | null {
    let socket: NativeSocket | undefined;
    try {
      socket = openSocket(AF.packet, SOCK.datagram, 0);
      socket.setFilter(assembleBpf(handshakeFilter(ipBytes(address), port, direction)));
      new ReceiveBatch(socket, 1, 8);
      socket.bind(packetAddress(0, ETH_P_ALL));
      return socket;
    } catch {
      socket?.close();
      this.#drop('handshakes-unwatched');
      return null;
    }
  }
}

const hasPacket = (socket: NativeSocket | null): boolean => socket !== null && socket.receive() > 0;

/** Returns a filter for the SYN segments to that address and port, or for the SYN-ACK segments from them. */
function handshakeFilter(ip: Uint8Array, port: number, direction: Direction): BpfInstruction[] {
  const isRequest = direction === 'request';
  const header = ip.length === 4 ? IPV4 : IPV6;
  const program: BpfInstruction[] = [];
  const demand = (load: number, offset: number, value: number, mask = 0xffffffff): void =>
    void program.push(
      [load, 0, 0, offset],
      [BPF.and, 0, 0, mask],
      [BPF.jumpIfEqual, 1, 0, value],
      [BPF.return, 0, 0, 0],
    );
  demand(BPF.loadByte, header.tcp + TCP.flagsOffset, isRequest ? TCP.syn : TCP.synAck, TCP.synAck);
  demand(BPF.loadHalf, header.tcp + (isRequest ? 2 : 0), port);
  demand(BPF.loadByte, header.protocol, TCP.protocol);
  demand(BPF.loadWord, METADATA.etherType, header.etherType);
  demand(BPF.loadWord, METADATA.hardwareType, ARPHRD_ETHER);
  demand(BPF.loadWord, METADATA.packetType, isRequest ? PACKET_TYPE.host : PACKET_TYPE.outgoing);
  const words = new DataView(ip.buffer, ip.byteOffset);
  for (let at = 0; at < ip.length; at += 4)
    demand(BPF.loadWord, (isRequest ? header.destination : header.source) + at, words.getUint32(at));
  return [...program, [BPF.return, 0, 0, 1]];
}
