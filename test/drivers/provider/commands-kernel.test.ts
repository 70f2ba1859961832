/** Runs the shipped provider commands with the real CLIs, against local APIs in a namespace that has no route out. */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { CLEAN_ENVIRONMENT } from '../../../drivers/agent/runner.js';
import { BackgroundProcess, loadNftRules, runUnchecked } from '../../../drivers/namespaces/shell.js';
import { resolveShippedCommand } from '../../../drivers/provider/shipped.js';
import {
  parseProviderAnswer,
  type ProviderAnswer,
  type ProviderCommand,
} from '../../../src/core/io/provider-command.js';
import { ENGLISH } from '../../../src/render/wording/english.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { asRoot, Namespace } from '../linux/inside.js';
import { FakeHetznerApi, HETZNER_TOKEN, UNKNOWN_SERVER } from './hetzner-api.js';
import { findMoto } from './moto.js';

const AWS_SETTINGS = `AWS_ACCESS_KEY_ID=dummy\nAWS_SECRET_ACCESS_KEY="dummy"\nAWS_DEFAULT_REGION=eu-central-1\nAWS_EC2_METADATA_DISABLED=true\n`;
/** An EC2 API with the interfaces eni-1 and eni-2, one secondary address, and an empty route table. */
const SMALL_EC2_API = `let holder = 'eni-1';
const error = (code) => [400, '<Errors><Error><Code>' + code + '</Code><Message>refused</Message></Error></Errors>'];
const nic = (id) => [200, '<networkInterfaceSet><item><networkInterfaceId>' + id + '</networkInterfaceId></item></networkInterfaceSet>'];
function answer(form) {
  if (form.Action === 'DescribeRouteTables') return [200, '<routeTableSet><item><routeSet/></item></routeTableSet>'];
  if (form.Action === 'AssignPrivateIpAddresses' && form.AllowReassignment === 'true' && form['PrivateIpAddress.1'] === '10.0.1.100')
    return (holder = form.NetworkInterfaceId), [200, ''];
  if (form.Action !== 'DescribeNetworkInterfaces') return error('UnauthorizedOperation');
  if (form['Filter.1.Name'] === 'addresses.private-ip-address' && form['Filter.1.Value.1'] === '10.0.1.100') return nic(holder);
  const id = form['NetworkInterfaceId.1'];
  return ['eni-1', 'eni-2'].includes(id) ? nic(id) : error('InvalidNetworkInterfaceID.NotFound');
}
require('http').createServer(async (request, response) => {
  const [status, body] = answer(Object.fromEntries(new URLSearchParams(await require('stream/consumers').text(request))));
  response.writeHead(status).end('<Response>' + body + '</Response>');
}).listen(8993, () => console.error('ready'));`;
const ACCEPTED = { is: 'accepted' };
const holder = (id: string) => ({ is: 'holder', id });
const failed = (text: string) => ({ is: 'failed', text: expect.stringContaining(text) as string });

describe.skipIf(!asRoot)('the shipped provider commands (needs root)', { timeout: 180_000 }, () => {
  let namespace: Namespace;
  let folder: string;
  const inside = (command: string[], env: object) =>
    runUnchecked('ip', ['netns', 'exec', namespace.name, ...command], '', {
      ...CLEAN_ENVIRONMENT,
      HOME: folder,
      ...env,
    });
  const commandsOf =
    (provider: string, address: string, file: string, more = {}) =>
    async (does: ProviderCommand, id: string): Promise<ProviderAnswer> => {
      const { code, stdout, stderr } = await inside(resolveShippedCommand([provider]), {
        BATON_ACTION: does,
        BATON_ADDRESS: address,
        BATON_PROVIDER_ID: id,
        BATON_ENVIRONMENT_FILE: `${folder}/${file}`,
        ...more,
      });
      return parseProviderAnswer(ENGLISH, does, { how: 'exited', code }, stdout + stderr);
    };

  /** Returns the problems that the action `check` prints. */
  const problemsOf = async (provider: string, address: string, file: string, ids: string, more = {}) => {
    const { stdout, stderr } = await inside(resolveShippedCommand([provider]), {
      BATON_ACTION: 'check',
      BATON_ADDRESS: address,
      BATON_PROVIDER_IDS: ids,
      BATON_ENVIRONMENT_FILE: `${folder}/${file}`,
      ...more,
    });
    return (stdout + stderr).split('\n').filter((line) => !['', 'holder='].includes(line));
  };

  beforeAll(() => {
    namespace = new Namespace('provider', 'api');
    folder = createTempDirectory('provider', '/var/lib');
  });
  afterAll(() => {
    namespace.remove();
    removeDirectory(folder);
  });

  describe.skipIf(!existsSync('/usr/bin/hcloud'))('for Hetzner Cloud (needs hcloud-cli)', () => {
    const api = new FakeHetznerApi(['203.0.113.10', '2001:db8:1:2::/64']);
    const hetzner = (address = '203.0.113.10', file = 'hetzner.env') =>
      commandsOf('hetzner-floating-ip', address, file);
    beforeAll(() => api.listen(namespace.name, '127.0.0.1', folder));
    afterAll(() => api.close());

    it.each(Object.keys(api.servers))('assign %s, and ask for its holder with one request', async (address) => {
      const run = hetzner(address);
      expect(await run('holder', '4711')).toEqual(holder(''));
      expect(await run('claim', '4712')).toEqual(ACCEPTED);
      api.requests.length = 0;
      expect(await run('holder', '4711')).toEqual(holder('4712'));
      expect(api.requests).toHaveLength(1);
    });

    it('report a server and a floating IP that do not exist', async () => {
      const check = (address: string, ids: string) => problemsOf('hetzner-floating-ip', address, 'hetzner.env', ids);
      expect(await check('203.0.113.10', '4711 4712')).toEqual([]);
      expect(await check('203.0.113.99', `4711 ${UNKNOWN_SERVER}`)).toEqual([
        "missing=the token's project has no floating IP 203.0.113.99",
        expect.stringMatching(/^missing=the ID 999: /),
      ]);
    });

    it('find a floating IP on any page of the list', async () => {
      for (let i = 3; i <= 150; i++) api.servers[`198.51.100.${i}`] = null;
      expect(await hetzner('198.51.100.120')('claim', '4712')).toEqual(ACCEPTED);
      expect(await hetzner('198.51.100.120')('holder', '4711')).toEqual(holder('4712'));
      expect(await hetzner('198.51.100.200')('holder', '4711')).toEqual(failed('has no floating IP'));
    });

    it('unassign first if the API refuses to reassign', async () => {
      api.refusesReassignment = true;
      for (const step of ['moves it', 'has it already']) {
        expect(await hetzner()('claim', '4711'), step).toEqual(ACCEPTED);
      }
      expect(api.servers['203.0.113.10']).toBe(4711);
      expect(api.requests.filter(({ line }) => line.includes('unassign'))).toHaveLength(1);
    });

    it('tell a rate limit from other errors', { tags: 'release' }, async () => {
      api.locks = 1;
      expect(await hetzner()('claim', '4711')).toEqual(failed('locked'));
      expect(await hetzner('203.0.113.99')('holder', '4711')).toEqual(failed('has no floating IP 203.0.113.99'));
      api.failure = 'server_error';
      expect(await hetzner()('holder', '4711')).toEqual(failed('server_error'));
      api.failure = 'rate_limit_exceeded';
      expect(await hetzner()('claim', '4711')).toMatchObject({ is: 'rate-limited', retryAfterMs: 6000 });
      api.failure = null;
    });

    it.each([
      ['a wrong token', (text: string) => text.replace('dummy', 'wrong'), 0o600, 'unauthorized'],
      ['a file that others can read', (text: string) => text, 0o640, 'its mode must be 600'],
      ['a line without a name', (text: string) => `${text}${HETZNER_TOKEN}`, 0o600, 'line 4 of'],
      ['a missing CLI', (text: string) => `${text}PATH=/nowhere`, 0o600, 'the Debian package is hcloud-cli'],
    ])('explain %s without showing the token', { tags: 'release' }, async (name, change, mode, text) => {
      writeFileSync(`${folder}/${name}`, change(readFileSync(`${folder}/hetzner.env`, 'utf8')), { mode });
      const answer = await hetzner(undefined, name)('holder', '4711');
      expect(answer).toEqual(failed(text));
      expect(JSON.stringify(answer)).not.toContain(HETZNER_TOKEN.slice(-20));
    });
  });

  describe.skipIf(!existsSync('/usr/bin/aws'))('for AWS, against a small API (needs awscli)', () => {
    let api: BackgroundProcess;
    beforeAll(async () => {
      api = new BackgroundProcess('ip', ['netns', 'exec', namespace.name, process.execPath, '-e', SMALL_EC2_API]);
      writeFileSync(`${folder}/small.env`, `${AWS_SETTINGS}AWS_ENDPOINT_URL=http://127.0.0.1:8993`, { mode: 0o600 });
      await vi.waitUntil(() => api.stderrTail === 'ready', 30_000);
    });
    afterAll(() => api.stop());

    it('take a secondary private address from another interface', async () => {
      const run = commandsOf('aws-private-ip', '10.0.1.100', 'small.env');
      expect(await run('holder', 'eni-2')).toEqual(holder('eni-1'));
      expect(await run('claim', 'eni-2')).toEqual(ACCEPTED);
      expect(await run('holder', 'eni-2')).toEqual(holder('eni-2'));
    });

    it(
      'report a route and an interface that do not exist, and an ID that may not be looked up',
      { tags: 'release' },
      async () => {
        const table = { BATON_ROUTE_TABLE: 'rtb-1' };
        expect(await problemsOf('aws-route', '192.168.100.10', 'small.env', 'eni-1 eni-9 i-1', table)).toEqual([
          expect.stringMatching(/^missing=rtb-1 has no route to 192.168.100.10\/32/),
          expect.stringMatching(/^missing=the ID eni-9: /),
          expect.stringMatching(/^unchecked=the ID i-1: .*UnauthorizedOperation/),
        ]);
      },
    );

    it("try the endpoint's next address within the default timeout if one is silent", { tags: 'release' }, async () => {
      writeFileSync(`${folder}/hosts`, '127.0.0.2 ec2.test\n127.0.0.3 ec2.test\n');
      const drop =
        'table ip silent { chain in { type filter hook input priority 0; ip daddr 127.0.0.2 counter drop; }; }';
      await loadNftRules(namespace.name, drop);
      const withHosts = ['sh', '-c', `mount -n --bind ${folder}/hosts /etc/hosts && exec timeout 30 "$@"`, 'sh'];
      writeFileSync(`${folder}/zones.env`, `${AWS_SETTINGS}AWS_ENDPOINT_URL=http://ec2.test:8993`, { mode: 0o600 });
      const { stdout } = await inside([...withHosts, ...resolveShippedCommand(['aws-private-ip'])], {
        BATON_ACTION: 'holder',
        BATON_ADDRESS: '10.0.1.100',
        BATON_ENVIRONMENT_FILE: `${folder}/zones.env`,
      });
      expect(stdout).toMatch(/^holder=eni-/);
      expect((await inside(['nft', 'list', 'table', 'ip', 'silent'], {})).stdout).toMatch(/packets [1-9]/);
    });
  });

  describe.skipIf(!existsSync('/usr/bin/aws'))('for AWS (needs awscli and micromamba)', { tags: 'release' }, () => {
    const ENDPOINT = 'http://127.0.0.1:8991';
    const THROTTLING_ENDPOINT = 'http://127.0.0.1:8992';
    const THROTTLING_SERVER = `require('http').createServer((_, response) => response.writeHead(503).end(
      '<Response><Errors><Error><Code>RequestLimitExceeded</Code><Message>refused</Message></Error></Errors></Response>')).listen(8992)`;
    const POST = `const [url, body] = process.argv.slice(1), headers = { 'content-type': 'application/x-www-form-urlencoded',
      authorization: 'AWS4-HMAC-SHA256 Credential=dummy/20260101/eu-central-1/ec2/aws4_request' };
      require('http').request(url, { method: 'POST', headers }, (response) => response.pipe(process.stdout)).end(body)`;
    const servers: BackgroundProcess[] = [];
    const instances: string[] = [];
    const nics: string[] = [];
    let subnet: string;
    let vpc: string;

    /** Calls moto directly, because each run of the CLI takes a second. Returns the text of one element of the answer. */
    async function ec2(query: string, element = 'requestId'): Promise<string> {
      const body = `Version=2016-11-15&Action=${query}`;
      const { stdout, stderr } = await inside([process.execPath, '-e', POST, ENDPOINT, body], {});
      const found = new RegExp(`<${element}>([^<]+)`).exec(stdout)?.[1];
      if (found === undefined) throw new Error(`${query}: ${stdout}${stderr}`);
      return found;
    }

    beforeAll(async () => {
      const start = (...command: string[]) =>
        servers.push(new BackgroundProcess('ip', ['netns', 'exec', namespace.name, ...command]));
      start(findMoto(), '--host', '127.0.0.1', '--port', '8991');
      start(process.execPath, '-e', THROTTLING_SERVER);
      writeFileSync(`${folder}/aws.env`, `${AWS_SETTINGS}AWS_ENDPOINT_URL=${ENDPOINT}`, { mode: 0o600 });
      writeFileSync(`${folder}/throttled.env`, `${AWS_SETTINGS}AWS_ENDPOINT_URL=${THROTTLING_ENDPOINT}`, {
        mode: 0o600,
      });
      vpc = await vi.waitFor(() => ec2('CreateVpc&CidrBlock=10.0.0.0/16', 'vpcId'), {
        timeout: 150_000,
        interval: 300,
      });
      subnet = await ec2(`CreateSubnet&VpcId=${vpc}&CidrBlock=10.0.1.0/24`, 'subnetId');
      while (instances.length < 2) {
        const id = await ec2(
          `RunInstances&ImageId=ami-12c6146b&MinCount=1&MaxCount=1&SubnetId=${subnet}`,
          'instanceId',
        );
        instances.push(id);
        nics.push(await ec2(`DescribeInstances&InstanceId.1=${id}`, 'networkInterfaceId'));
      }
    }, 480_000);
    afterAll(() => Promise.all(servers.map((server) => server.stop())));

    it('move an Elastic IP to a network interface or an instance', async () => {
      const run = commandsOf('aws-elastic-ip', await ec2('AllocateAddress&Domain=vpc', 'publicIp'), 'aws.env');
      for (const id of [nics[1]!, instances[0]!]) {
        expect(await run('claim', id)).toEqual(ACCEPTED);
        expect(await run('holder', id)).toEqual(holder(id));
      }
    });

    it('replace the target of a route, and find no holder for a missing one', async () => {
      const table = await ec2(`CreateRouteTable&VpcId=${vpc}`, 'routeTableId');
      const run = commandsOf('aws-route', '192.168.100.10', 'aws.env', { BATON_ROUTE_TABLE: table });
      expect(await run('holder', nics[0]!)).toEqual(holder(''));
      await ec2(
        `CreateRoute&RouteTableId=${table}&DestinationCidrBlock=192.168.100.10/32&NetworkInterfaceId=${nics[0]}`,
      );
      expect(await run('claim', nics[1]!)).toEqual(ACCEPTED);
      expect(await run('holder', nics[0]!)).toEqual(holder(nics[1]!));
    });

    it('report throttling as a rate limit', async () => {
      const run = commandsOf('aws-elastic-ip', '203.0.113.10', 'throttled.env');
      expect(await run('holder', nics[0]!)).toMatchObject({ is: 'rate-limited', retryAfterMs: 2000 });
    });

    it.each([
      ['0.0.0.0/0', 'DestinationCidrBlock=0.0.0.0/0'],
      ['2001:db8::10', 'DestinationIpv6CidrBlock=2001:db8::10/128'],
    ])('move the route to %s between instances', async (address, destination) => {
      const table = await ec2(`CreateRouteTable&VpcId=${vpc}`, 'routeTableId');
      await ec2(`CreateRoute&RouteTableId=${table}&${destination}&InstanceId=${instances[0]}`);
      const run = commandsOf('aws-route', address, 'aws.env', { BATON_ROUTE_TABLE: table });
      expect(await run('claim', instances[1]!)).toEqual(ACCEPTED);
      expect(await run('holder', instances[0]!)).toEqual(holder(instances[1]!));
    });

    it('move an Elastic IP to a given private address', async () => {
      const nic = await ec2(
        `CreateNetworkInterface&SubnetId=${subnet}&PrivateIpAddress=10.0.1.11`,
        'networkInterfaceId',
      );
      const run = commandsOf('aws-elastic-ip', await ec2('AllocateAddress&Domain=vpc', 'publicIp'), 'aws.env');
      expect(await run('holder', `${nic}/10.0.1.11`)).toEqual(holder(''));
      expect(await run('claim', `${nic}/10.0.1.11`)).toEqual(ACCEPTED);
      expect(await run('holder', `${nic}/10.0.1.11`)).toEqual(holder(`${nic}/10.0.1.11`));
    });
  });
});
