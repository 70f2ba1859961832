/** Declares the part of the npm package raw-socket 1.8 that baton uses, because the package has no type definitions. */
declare module 'raw-socket' {
  export interface Socket {
    on(event: 'message', listener: (message: Uint8Array, source: string) => void): this;
    on(event: 'error', listener: (error: Error) => void): this;
    setOption(level: number, option: number, value: number): void;
    setOption(level: number, option: number, value: Uint8Array, length: number): void;
    /**
     * Sends a message. `before` is called just before the message is passed to the kernel, and `after` is called with
     * the result.
     */
    send(
      message: Uint8Array,
      offset: number,
      length: number,
      address: string,
      before: () => void,
      after: (error: Error | null, bytes: number) => void,
    ): this;
    close(): this;
  }
  const raw: {
    AddressFamily: { IPv4: number; IPv6: number };
    Protocol: { ICMP: number; ICMPv6: number };
    SocketLevel: { SOL_SOCKET: number; IPPROTO_IP: number; IPPROTO_IPV6: number };
    SocketOption: { SO_BINDTODEVICE: number };
    /**
     * Creates a raw socket. Throws an `Error` if this user lacks permission or the host does not support the address
     * family.
     */
    createSocket(options: { protocol: number; addressFamily: number; bufferSize: number }): Socket;
  };
  export default raw;
}
