/** The metrics of this node's NICs, their targets, and its nets. */
import type { NicStatus } from '../status.js';
import { oneOf, seconds, type Labels, type Reading, type Sample } from './reading.js';

function ofNics(samplesOf: (nic: NicStatus, labels: Labels) => Sample[]): Reading['samples'] {
  return ({ status }) => status.nics.flatMap((nic) => samplesOf(nic, { net: nic.net, nic: nic.name }));
}

function ofEachNic(valueOf: (nic: NicStatus) => Sample[1]): Reading['samples'] {
  return ofNics((nic, labels) => [[labels, valueOf(nic)]]);
}

function ofEachTarget(valueOf: (target: NicStatus['targets'][string]) => Sample[1]): Reading['samples'] {
  return ofNics(({ targets }, labels) =>
    Object.entries(targets).map(([target, seen]) => [{ ...labels, target }, valueOf(seen)]),
  );
}

export const NIC_READINGS: readonly Reading[] = [
  {
    name: 'baton_nic_health',
    help: '1 for the health that the NIC has.',
    samples: ofNics(({ health }, labels) => oneOf(labels, 'health', ['up', 'suspect', 'down'], health)),
  },
  {
    name: 'baton_nic_info',
    help: 'The role of the NIC, and the reason for its health if there is one.',
    samples: ofNics(({ role, reason = '' }, labels) => [[{ ...labels, role, reason }, 1]]),
  },
  {
    name: 'baton_nic_ready',
    help: 'Whether the standby is fit to take the addresses now.',
    samples: ofEachNic(({ ready }) => ready?.ok),
  },
  {
    name: 'baton_nic_port_up',
    help: 'Whether a port of the bond or team works.',
    samples: ofNics(({ ports = [] }, labels) =>
      ports.map(({ nic, state }) => [{ ...labels, port: nic }, state !== 'down']),
    ),
  },
  {
    name: 'baton_nic_received_packets_total',
    help: "The kernel's count of received packets, as batond last read it.",
    samples: ofEachNic(({ rxPackets }) => rxPackets),
  },
  {
    name: 'baton_nic_sent_packets_total',
    help: "The kernel's count of sent packets, as batond last read it.",
    samples: ofEachNic(({ txPackets }) => txPackets),
  },
  {
    name: 'baton_nic_polls_heard_total',
    help: 'Polls of other NICs that the NIC heard.',
    samples: ofEachNic(({ polls }) => polls?.heard),
  },
  {
    name: 'baton_nic_polls_lost_total',
    help: 'Polls of other NICs that were lost on their way to the NIC; outages are not counted.',
    samples: ofEachNic(({ polls }) => polls?.lost),
  },
  {
    name: 'baton_target_answers',
    help: 'Whether the target answers through the NIC.',
    samples: ofEachTarget(({ answers }) => answers),
  },
  {
    name: 'baton_target_round_trip_seconds',
    help: 'From the newest question through the NIC until batond read the answer of the target.',
    samples: ofEachTarget(({ answers, roundTripMs }) => (answers ? seconds(roundTripMs) : null)),
  },
  {
    name: 'baton_nic_active',
    help: 'Whether the NIC has the addresses of the net now.',
    samples: ({ status }) =>
      status.nets.flatMap(({ name, carrier }) =>
        status.nics
          .filter(({ net, nets = [net] }) => nets.includes(name))
          .map((nic): Sample => [{ net: name, nic: nic.name }, nic.name === carrier]),
      ),
  },
  {
    name: 'baton_net_full_polling',
    help: 'Whether the net is polled at the full rate, because something on it is in doubt.',
    samples: ({ status }) => status.nets.map(({ name, polling }) => [{ net: name }, polling === 'full']),
  },
];
