/** The metrics of link quality: the paths that end on this node, and the speed, errors and switch ports of its NICs. */

import type { DaemonStatus } from '../../core/reporting/daemon-status.js';
import type { FaultPlace, LinkDetails, LinkFaultStatus } from '../../core/reporting/link-status.js';
import type { NicStatus, NodeStatus } from '../../core/status.js';
import { isTargetPath, measuredPaths, type MeasuredPath, type ProbeCounters } from '../../render/measured-paths.js';
import {
  msToSeconds,
  stateSetSamples,
  type MetricLabels,
  type MetricSample,
  type StatusMetric,
} from './status-metric.js';

/** Returns the status with counts of lost probes that fall only when they restart, as Prometheus requires. */
export function withMonotonicLoss(daemon: DaemonStatus, counters: ProbeCounters): DaemonStatus {
  const counted = counters.update(measuredPaths(daemon.status));
  const nets = daemon.status.nets.map((net) => {
    const own = counted.filter((path) => path.net === net.name);
    const table = { paths: own.filter((path) => !isTargetPath(path)), targetPaths: own.filter(isTargetPath) };
    return net.quality ? { ...net, quality: { ...net.quality, ...table } } : net;
  });
  return { ...daemon, status: { ...daemon.status, nets } };
}

/** Only the node that measures a path exports it, so that each path has one series in the cluster. */
function samplesPerPath(
  getSamples: (path: MeasuredPath, labels: MetricLabels) => MetricSample[],
): StatusMetric['samples'] {
  return ({ status }) =>
    measuredPaths(status)
      .filter((path) => isTargetPath(path) || path.to.startsWith(`${status.node}/`))
      .flatMap((path) => getSamples(path, { net: path.net, sender: path.from, receiver: path.to }));
}

function valuePerPath(getValue: (path: MeasuredPath) => MetricSample[1]): StatusMetric['samples'] {
  return samplesPerPath((path, labels) => [[labels, getValue(path)]]);
}

/** The label `port` names a port of a bond or team, and is empty for the NIC itself. */
function samplesPerLink(
  getSamples: (link: LinkDetails, labels: MetricLabels) => MetricSample[],
): StatusMetric['samples'] {
  return ({ status }) =>
    status.nics.flatMap(({ net, name: nic, link = {} }) =>
      Object.entries({ '': link, ...link.ports }).flatMap(([port, details]) => getSamples(details, { net, nic, port })),
    );
}

/** The reason outlasts the fault while the NIC has to prove itself. It is undefined if nothing is measured. */
function isBlamed({ node, nets }: NodeStatus, { name, reason }: NicStatus): boolean | undefined {
  if (!nets.some(({ quality }) => quality)) return undefined;
  const faults = nets
    .flatMap(({ quality }) => quality?.faults ?? [])
    .filter(({ state = 'lossy' }) => state === 'lossy');
  const isNamed = faults.some((fault) => fault.kind === 'interface' && fault.nic === `${node}/${name}`);
  return isNamed || ['lossy', 'small-frames'].includes(reason ?? '');
}

function faultSamples(net: string, faults: readonly LinkFaultStatus[]): MetricSample[] {
  const labels = faults.flatMap((fault) =>
    [fault, ...(fault.alternatives ?? [])]
      .filter(({ kind }) => kind !== 'path')
      .map((place) => ({
        net,
        state: fault.state ?? 'lossy',
        kind: place.kind,
        place: placeName(place),
        certain: String(!fault.alternatives),
      })),
  );
  // Two faults can share an alternative.
  return [...new Map(labels.map((it) => [JSON.stringify(it), it])).values()].map((it) => [it, 1]);
}

function placeName(place: FaultPlace): string {
  switch (place.kind) {
    case 'interface':
      return place.nic;
    case 'trunk':
      return place.sides.map((nics, side) => place.switches?.[side]?.join() || nics.join()).join(' - ');
    case 'switch':
      return place.switch;
    case 'target':
      return place.target;
    case 'node':
      return place.nodes.join();
    case 'network':
    case 'path':
      return '';
  }
}

export const LINK_METRICS: readonly StatusMetric[] = [
  {
    name: 'baton_link_probes_sent_total',
    help: 'Probes that the sending interface sent to the receiving interface.',
    samples: valuePerPath(({ sent }) => sent),
  },
  {
    name: 'baton_link_probes_lost_total',
    help: 'Probes from the sending interface that did not reach the receiving interface.',
    samples: valuePerPath(({ lost }) => lost),
  },
  {
    name: 'baton_link_loss_ratio',
    help: 'The fraction of the probes that were lost in the last 30 seconds, or since the loss began.',
    samples: valuePerPath(({ lossRatio }) => lossRatio),
  },
  {
    name: 'baton_link_state',
    help: 'The state of the path: 1 for the current state, 0 for the others.',
    samples: samplesPerPath(({ state }, labels) =>
      stateSetSamples(labels, 'state', ['clean', 'lossy', 'congested', 'slow', 'dead'], state),
    ),
  },
  {
    name: 'baton_link_round_trip_seconds',
    help: 'The round-trip time between the two interfaces.',
    samples: valuePerPath(({ roundTripMs }) => msToSeconds(roundTripMs)),
  },
  {
    name: 'baton_link_jitter_seconds',
    help: 'The variation of the round-trip time between the two interfaces.',
    samples: valuePerPath(({ jitterMs }) => msToSeconds(jitterMs)),
  },
  {
    name: 'baton_link_fault_info',
    help: 'Always 1. Each series is a place that explains dead, lossy or slow paths. `certain` is false if other places fit as well.',
    samples: ({ status }) => status.nets.flatMap(({ name, quality }) => faultSamples(name, quality?.faults ?? [])),
  },
  {
    name: 'baton_nic_blamed',
    help: '1 if baton has located a loss of frames at this interface, its cable or its switch port.',
    samples: ({ status }) => status.nics.map((nic) => [{ net: nic.net, nic: nic.name }, isBlamed(status, nic)]),
  },
  {
    name: 'baton_nic_speed_bytes',
    help: 'The negotiated speed, in bytes per second.',
    samples: samplesPerLink(({ speedMbps }, labels) => [[labels, speedMbps && speedMbps * 125_000]]),
  },
  {
    name: 'baton_nic_full_duplex',
    help: '1 if the link is full duplex, and 0 if it is half duplex.',
    samples: samplesPerLink(({ duplex }, labels) => [[labels, duplex && duplex === 'full']]),
  },
  {
    name: 'baton_nic_errors_total',
    help: "Errors and dropped packets, from the kernel's counters.",
    samples: samplesPerLink(({ errors }, labels) => [
      [{ ...labels, kind: 'rx' }, errors?.rx],
      [{ ...labels, kind: 'tx' }, errors?.tx],
      [{ ...labels, kind: 'rx_crc' }, errors?.rxCrc],
      [{ ...labels, kind: 'rx_dropped' }, errors?.rxDropped],
      [{ ...labels, kind: 'tx_dropped' }, errors?.txDropped],
    ]),
  },
  {
    name: 'baton_nic_switch_info',
    help: 'Always 1. The labels give the switch and its port, as LLDP reports them.',
    samples: samplesPerLink(({ neighbor }, labels) =>
      neighbor
        ? [[{ ...labels, switch: neighbor.switch, switch_port: neighbor.port, chassis_id: neighbor.chassisId }, 1]]
        : [],
    ),
  },
];
