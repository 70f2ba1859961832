/** Performs the actions on the ports of a simulated bond. */

import type { Ms } from '../../../src/base/time.js';
import type { BondAction, PortFrameInput } from '../../../src/core/io/bond-io.js';
import { ETHERTYPE_MEMBER_POLL, ETHERTYPE_POLL, readEtherType } from '../../../src/core/wire/ethernet.js';
import { decodeEchoFrame } from '../../../src/core/wire/icmp-echo.js';
import { readMac } from '../../../src/core/wire/mac.js';
import { MEMBER_PING_ID } from '../../../src/core/wire/member-poll.js';
import type { Host } from '../host/host.js';

const NETLINK_MS: Ms = 2;

function passesFilter(bytes: Uint8Array): boolean {
  return (
    [ETHERTYPE_POLL, ETHERTYPE_MEMBER_POLL].includes(readEtherType(bytes)) ||
    decodeEchoFrame(bytes)?.id === MEMBER_PING_ID
  );
}

export function performBondAction(host: Host, action: BondAction, deliver: (input: PortFrameInput) => void): void {
  switch (action.kind) {
    case 'listen-on-ports': {
      const nic = host.nics.get(action.nic);
      for (const port of nic?.device.lag?.ports ?? []) {
        const listener = (bytes: Uint8Array): void => {
          if (passesFilter(bytes)) deliver({ kind: 'port-frame-received', nic: action.nic, port: port.name, bytes });
        };
        if (action.ports.includes(port.name)) port.listeners.set(nic!.vlan?.id, listener);
        else port.listeners.delete(nic!.vlan?.id);
      }
      return;
    }
    case 'send-port-frame': {
      const { bytes } = action;
      const nic = host.nics.get(action.nic);
      const port = nic?.device.lag?.ports.find(({ name }) => name === action.port);
      const frame = {
        destination: readMac(bytes, 0),
        source: readMac(bytes, 6),
        etherType: readEtherType(bytes),
        ...(nic?.vlan && { vlan: nic.vlan.id }),
        bytes,
      };
      port?.cable?.send(port, frame, 0);
      return;
    }
    case 'set-active-port':
      host.sim.clock.after(NETLINK_MS, () => host.nics.get(action.bond)?.lag?.activate(action.port));
      return;
  }
}
