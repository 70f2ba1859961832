/** The metrics of this node's NICs, their ping targets and its networks. */

import type { NicStatus } from '../../core/status.js';
import { networksDown } from '../../render/alarm/service-state.js';
import {
  stateSetSamples,
  msToSeconds,
  type MetricLabels,
  type StatusMetric,
  type MetricSample,
} from './status-metric.js';

function samplesPerNic(getSamples: (nic: NicStatus, labels: MetricLabels) => MetricSample[]): StatusMetric['samples'] {
  return ({ status }) => status.nics.flatMap((nic) => getSamples(nic, { net: nic.net, nic: nic.name }));
}

function valuePerNic(getValue: (nic: NicStatus) => MetricSample[1]): StatusMetric['samples'] {
  return samplesPerNic((nic, labels) => [[labels, getValue(nic)]]);
}

function valuePerTarget(getValue: (target: NicStatus['targets'][string]) => MetricSample[1]): StatusMetric['samples'] {
  return samplesPerNic(({ targets }, labels) =>
    Object.entries(targets).map(([target, targetStatus]) => [{ ...labels, target }, getValue(targetStatus)]),
  );
}

export const NIC_METRICS: readonly StatusMetric[] = [
  {
    name: 'baton_nic_health',
    help: 'The health of the interface: 1 for the current state, 0 for the others.',
    samples: samplesPerNic(({ health }, labels) =>
      stateSetSamples(labels, 'health', ['up', 'suspect', 'down'], health),
    ),
  },
  {
    name: 'baton_nic_info',
    help: 'Always 1. The labels give the role of the interface and the reason for its health state.',
    samples: samplesPerNic(({ role, reason = '' }, labels) => [[{ ...labels, role, reason }, 1]]),
  },
  {
    name: 'baton_nic_ready',
    help: '1 if the standby interface is ready to take over the addresses.',
    samples: valuePerNic(({ ready }) => ready?.ok),
  },
  {
    name: 'baton_nic_port_up',
    help: '1 if this port of a bond or team is up.',
    samples: samplesPerNic(({ ports = [] }, labels) =>
      ports.map(({ nic, state }) => [{ ...labels, port: nic }, state !== 'down']),
    ),
  },
  {
    name: 'baton_nic_port_active',
    help: '1 if the bond uses this port for traffic.',
    samples: samplesPerNic(({ bond, ports = [] }, labels) =>
      (bond ? ports : []).map(({ nic, state, isOutsideAggregate }) => [
        { ...labels, port: nic },
        state === 'active' && !isOutsideAggregate,
      ]),
    ),
  },
  {
    name: 'baton_nic_port_health',
    help: 'The test result of a bond port that has a carrier (up, untested or failed): 1 for the current state, 0 for the others.',
    samples: samplesPerNic(({ ports = [] }, labels) =>
      ports.flatMap(({ nic, health }) =>
        health ? stateSetSamples({ ...labels, port: nic }, 'health', ['up', 'untested', 'failed'], health) : [],
      ),
    ),
  },
  {
    name: 'baton_nic_received_packets_total',
    help: "Packets received on the interface, from the kernel's counter.",
    samples: valuePerNic(({ rxPackets }) => rxPackets),
  },
  {
    name: 'baton_nic_sent_packets_total',
    help: "Packets sent on the interface, from the kernel's counter.",
    samples: valuePerNic(({ txPackets }) => txPackets),
  },
  {
    name: 'baton_nic_polls_heard_total',
    help: 'Poll frames that the interface received from other interfaces.',
    samples: valuePerNic(({ polls }) => polls?.heard),
  },
  {
    name: 'baton_nic_polls_lost_total',
    help: 'Poll frames from other interfaces that did not reach this interface, excluding complete outages.',
    samples: valuePerNic(({ polls }) => polls?.lost),
  },
  {
    name: 'baton_target_answers',
    help: '1 if the ping target replies on this interface.',
    samples: valuePerTarget(({ answers }) => answers),
  },
  {
    name: 'baton_target_round_trip_seconds',
    help: 'The latest round-trip time to the ping target on this interface.',
    samples: valuePerTarget(({ answers, roundTripMs }) => (answers ? msToSeconds(roundTripMs) : null)),
  },
  {
    name: 'baton_nic_active',
    help: '1 if the interface currently has the addresses of the network.',
    samples: ({ status }) =>
      status.nets.flatMap(({ name, carrier }) =>
        status.nics
          .filter(({ net, nets = [net] }) => nets.includes(name))
          .map((nic): MetricSample => [{ net: name, nic: nic.name }, nic.name === carrier]),
      ),
  },
  {
    name: 'baton_net_up',
    help: '0 if the active interface of this node on the network is down and no standby interface has taken over, and 1 otherwise.',
    samples: ({ status }) => status.nets.map(({ name }) => [{ net: name }, !networksDown(status).includes(name)]),
  },
  {
    name: 'baton_net_full_polling',
    help: '1 if the network is being polled at the full rate, because a fault is suspected.',
    samples: ({ status }) => status.nets.map(({ name, polling }) => [{ net: name }, polling === 'full']),
  },
];
