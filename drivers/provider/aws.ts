/** Moves an AWS Elastic IP, a secondary private address or the target of a VPC route, with the program `aws`. */

import {
  NotFoundError,
  runCli,
  type ProviderCli,
  type ProviderCommands,
  type ProviderRequest,
} from './provider-cli.js';

const AWS: ProviderCli = {
  name: 'aws',
  debianPackage: 'awscli',
  rateLimit: /\((?:RequestLimitExceeded|Throttling\w*)\)/,
  retryAfterS: 2,
  notFound: /\(Invalid\w+\.(?:NotFound|Malformed)\)/,
};

/** baton does the retrying, so that a node that has lost the package sends nothing more. */
const DEFAULTS = { AWS_MAX_ATTEMPTS: '1', AWS_PAGER: '' };
/** A VPC endpoint has an address in each zone. By default, the CLI waits 60 s for one before it tries the next. */
const CONNECT_TIMEOUT_S = 2;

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

interface NetworkInterface {
  NetworkInterfaceId: string;
  PrivateIpAddresses?: { PrivateIpAddress: string }[];
}

function ec2(...args: string[]): string {
  // Older versions of the CLI do not read this variable themselves.
  const endpoint = process.env['AWS_ENDPOINT_URL'];
  const options = ['--output', 'json', '--cli-connect-timeout', `${CONNECT_TIMEOUT_S}`];
  if (endpoint) options.push('--endpoint-url', endpoint);
  return runCli(AWS, ['ec2', ...args, ...options], { ...DEFAULTS, ...process.env });
}

const isInstance = (id: string): boolean => id.startsWith('i-');
const targetOptions = (id: string): string[] => [isInstance(id) ? '--instance-id' : '--network-interface-id', id];

/** Returns the target's ID of the same kind as `ownId`, if it has one. */
function targetId({ InstanceId, NetworkInterfaceId }: Target, ownId: string): string {
  return (isInstance(ownId) && InstanceId) || NetworkInterfaceId || InstanceId || '';
}

function describeInterfaces(...args: string[]): NetworkInterface[] {
  const answer = JSON.parse(ec2('describe-network-interfaces', ...args)) as { NetworkInterfaces?: NetworkInterface[] };
  return answer.NetworkInterfaces ?? [];
}

function checkId(id: string): void {
  if (isInstance(id)) return void ec2('describe-instances', '--instance-ids', id);
  const [target = '', privateAddress] = id.split('/');
  const [found] = describeInterfaces('--network-interface-ids', target);
  if (
    privateAddress !== undefined &&
    !found?.PrivateIpAddresses?.some((it) => it.PrivateIpAddress === privateAddress)
  ) {
    throw new NotFoundError(`${target} does not have the private address ${privateAddress}`);
  }
}

function findElasticIp(address: string): ElasticIp {
  const answer = JSON.parse(ec2('describe-addresses', '--public-ips', address)) as { Addresses: ElasticIp[] };
  if (answer.Addresses[0] === undefined) {
    throw new NotFoundError(`this account and region have no Elastic IP ${address}`);
  }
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
  checkAddress: ({ address }) => void findElasticIp(address),
  checkId,
};

/** Returns the interface that has the address. Other VPCs may use the same address, so this node's own comes first. */
function findPrivateIp({ address, id }: ProviderRequest): NetworkInterface | undefined {
  const all = describeInterfaces('--filters', `Name=addresses.private-ip-address,Values=${address}`);
  return all.find((it) => it.NetworkInterfaceId === id) ?? all[0];
}

export const awsPrivateIp: ProviderCommands = {
  cli: AWS,
  claim({ address, id }) {
    ec2('assign-private-ip-addresses', '--allow-reassignment', ...targetOptions(id), '--private-ip-addresses', address);
  },
  holder: (request) => findPrivateIp(request)?.NetworkInterfaceId ?? '',
  // The first claim creates the address, so this only tests the credentials.
  checkAddress: (request) => void findPrivateIp(request),
  checkId,
};

const isIpv6 = (address: string): boolean => address.includes(':');
const asCidr = (address: string): string =>
  address.includes('/') ? address : `${address}/${isIpv6(address) ? 128 : 32}`;

function findRoute({ address, routeTable }: ProviderRequest): Route | undefined {
  const answer = JSON.parse(ec2('describe-route-tables', '--route-table-ids', routeTable)) as {
    RouteTables: { Routes: Route[] }[];
  };
  return answer.RouteTables[0]?.Routes.find(
    (it) => (it.DestinationCidrBlock ?? it.DestinationIpv6CidrBlock) === asCidr(address),
  );
}

export const awsRoute: ProviderCommands = {
  cli: AWS,
  claim({ address, id, routeTable }) {
    const destination = [
      isIpv6(address) ? '--destination-ipv6-cidr-block' : '--destination-cidr-block',
      asCidr(address),
    ];
    ec2('replace-route', '--route-table-id', routeTable, ...destination, ...targetOptions(id));
  },
  holder(request) {
    const route = findRoute(request);
    // A route whose target is detached or stopped still names that target, but delivers nothing.
    if (route === undefined || route.State === 'blackhole') return '';
    return targetId(route, request.id) || (route.NatGatewayId ?? route.GatewayId ?? '');
  },
  checkAddress(request) {
    if (findRoute(request) === undefined) {
      throw new NotFoundError(
        `${request.routeTable} has no route to ${asCidr(request.address)}; create it once by hand`,
      );
    }
  },
  checkId,
};
