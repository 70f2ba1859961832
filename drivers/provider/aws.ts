/** Moves an AWS Elastic IP, or the target of a VPC route, with the program `aws`. */
import { runCli, type ProviderCli, type ProviderCommands } from './provider-cli.js';

const AWS: ProviderCli = {
  name: 'aws',
  debianPackage: 'awscli',
  rateLimit: /\((?:RequestLimitExceeded|Throttling\w*)\)/,
  retryAfterS: 2,
};

/** baton does the retrying, so that a node that has lost the package sends nothing more. */
const DEFAULTS = { AWS_MAX_ATTEMPTS: '1', AWS_PAGER: '' };

interface Target {
  InstanceId?: string;
  NetworkInterfaceId?: string;
}

interface ElasticIp extends Target {
  AllocationId: string;
  PrivateIpAddress?: string;
}

interface Route extends Target {
  DestinationCidrBlock?: string;
  DestinationIpv6CidrBlock?: string;
  GatewayId?: string;
  NatGatewayId?: string;
  State?: string;
}

function ec2(...args: string[]): string {
  // Older versions of the CLI do not read this variable themselves.
  const endpoint = process.env['AWS_ENDPOINT_URL'];
  return runCli(AWS, ['ec2', ...args, '--output', 'json', ...(endpoint ? ['--endpoint-url', endpoint] : [])], DEFAULTS);
}

const isInstance = (id: string): boolean => id.startsWith('i-');
const targetOptions = (id: string): string[] => [isInstance(id) ? '--instance-id' : '--network-interface-id', id];

/** Returns the target's ID of the same kind as `ownId`, if it has one. */
function targetId({ InstanceId, NetworkInterfaceId }: Target, ownId: string): string {
  return (isInstance(ownId) && InstanceId) || NetworkInterfaceId || InstanceId || '';
}

function findElasticIp(address: string): ElasticIp {
  const answer = JSON.parse(ec2('describe-addresses', '--public-ips', address)) as { Addresses: ElasticIp[] };
  if (answer.Addresses[0] === undefined) throw new Error(`this account and region have no Elastic IP ${address}`);
  return answer.Addresses[0];
}

export const awsElasticIp: ProviderCommands = {
  cli: AWS,
  claim({ address, id }) {
    const [target = '', privateAddress] = id.split('/');
    ec2(
      ...['associate-address', '--allow-reassociation', '--allocation-id', findElasticIp(address).AllocationId],
      ...targetOptions(target),
      ...(privateAddress === undefined ? [] : ['--private-ip-address', privateAddress]),
    );
  },
  holder({ address, id }) {
    const found = findElasticIp(address);
    const target = targetId(found, id);
    return target !== '' && id.includes('/') ? `${target}/${found.PrivateIpAddress ?? ''}` : target;
  },
};

const isIpv6 = (address: string): boolean => address.includes(':');
const asCidr = (address: string): string =>
  address.includes('/') ? address : `${address}/${isIpv6(address) ? 128 : 32}`;

export const awsRoute: ProviderCommands = {
  cli: AWS,
  claim({ address, id, routeTable }) {
    const destination = [
      isIpv6(address) ? '--destination-ipv6-cidr-block' : '--destination-cidr-block',
      asCidr(address),
    ];
    ec2('replace-route', '--route-table-id', routeTable, ...destination, ...targetOptions(id));
  },
  holder({ address, id, routeTable }) {
    const answer = JSON.parse(ec2('describe-route-tables', '--route-table-ids', routeTable)) as {
      RouteTables: { Routes: Route[] }[];
    };
    const route = answer.RouteTables[0]?.Routes.find(
      (it) => (it.DestinationCidrBlock ?? it.DestinationIpv6CidrBlock) === asCidr(address),
    );
    // A route whose target is detached or stopped still names that target, but delivers nothing.
    if (route === undefined || route.State === 'blackhole') return '';
    return targetId(route, id) || (route.NatGatewayId ?? route.GatewayId ?? '');
  },
};
