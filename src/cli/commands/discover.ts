import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { Flags } from '@oclif/core';
import { parseCluster } from '../../config/parse.js';
import { shellWord } from '../../config/shell-quote.js';
import { parseAddress } from '../../config/values/address.js';
import { DEFAULT_PATHS } from '../../host/default-paths.js';
import { findPauseCause } from '../../host/pause-cause.js';
import { CommandFailure, EXIT } from '../command.js';
import {
  GenerateConfigCommand,
  interfaceFlag,
  nodeFlag,
  type GeneratedConfigResult,
} from '../generate-config-command.js';
import { chosenInterfaces } from '../setup/named-interfaces.js';

export default class Discover extends GenerateConfigCommand {
  static override summary = "Generate a first configuration file from this host's network interfaces";
  static override description =
    'Detects which interfaces share a layer 2 network, which of them has the IP addresses, and the default gateway. The file describes one network unless you name several or keepalived uses several, and the others are suggested in notes. Each interface sends five small broadcast frames for this, so the command needs root. It does not change the network configuration. The file is only printed unless you use --write. To add more servers afterward, run "baton join" on each of them.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --cluster shop --write',
    '<%= config.bin %> <%= command.id %> --address 192.168.56.100 --write --force',
    '<%= config.bin %> <%= command.id %> --interface eth0 --interface eth2',
  ];
  static override flags = {
    node: nodeFlag,
    cluster: Flags.string({ description: 'Name of the cluster (default: the node name)' }),
    address: Flags.string({
      description: 'Describe the network that contains this virtual IP or address of another server; repeatable',
      multiple: true,
      multipleNonGreedy: true,
    }),
    interface: interfaceFlag(
      'the network of --address, or else the one with the default route and those of keepalived',
    ),
    write: Flags.boolean({
      description: 'Write the result to the configuration file (--config) instead of printing it',
      default: false,
    }),
    force: Flags.boolean({
      description: 'With --write, replace an existing file. The old file is kept with the suffix .before',
      default: false,
    }),
  };

  async run(): Promise<GeneratedConfigResult> {
    const { flags } = await this.parse(Discover);
    // Every suggested command repeats the flags that it needs, so that it works when it is copied.
    const config = flags.config === DEFAULT_PATHS.config.preset ? '' : ` --config ${shellWord(flags.config)}`;
    const node = flags.node === hostname().split('.')[0] ? '' : ` --node ${shellWord(flags.node)}`;
    const cluster = flags.cluster === undefined ? '' : ` --cluster ${shellWord(flags.cluster)}`;
    const wishes = { interfaces: await chosenInterfaces(flags), addresses: (flags.address ?? []).map(requireAddress) };
    const nets = [
      ...wishes.addresses.map((address) => ` --address ${address}`),
      ...wishes.interfaces.map((name) => ` --interface ${shellWord(name)}`),
    ].join('');
    const write = `baton discover${cluster}${nets}${node}${config} --write`;
    const exists = existsSync(flags.config);
    const replace = `to replace the whole file, including any other nodes and packages in it, run: ${write} --force`;
    if (flags.write && exists && !flags.force) {
      throw new CommandFailure(
        `${flags.config} already exists and was not changed\nto see the new file and copy parts of it, run the command without --write\n${replace}`,
      );
    }
    const draft = await this.generateInitialConfig(flags.config, flags.node, {
      cluster: flags.cluster,
      wishes,
      pauseCause: findPauseCause(),
    });
    const done = this.writeOrPrint(draft, flags.write ? flags.config : null);
    if (!flags.write) {
      const save = exists
        ? `${flags.config} already exists; ${replace}`
        : `to save the file as ${flags.config}, run: ${write}`;
      this.logToStderr(`nothing was written; ${save}`);
      return done;
    }
    if (draft.notes.length > 0) {
      this.logToStderr(`note: if you change the interfaces, generate the file again by running: ${write} --force`);
    }
    const { key, nodes } = parseCluster(draft.text);
    // The suggested commands use this node's IP address, because the other servers may be unable to resolve its name.
    const { address } = nodes[0]!.nets[0]!.addresses[0]!;
    this.log('Next steps:');
    if (!existsSync(key)) this.log(`  To create the cluster key, run: baton keygen${config}`);
    this.log(`  To verify this host, run: baton check --host${node}${config}`);
    this.log(`  On each additional server, run: baton join ${address}${config}`);
    return done;
  }
}

function requireAddress(text: string): string {
  const parsed = parseAddress(text);
  if (parsed !== null) return parsed.address;
  throw new CommandFailure(`--address: found "${text}"; expected an IP address such as 192.168.1.53`, EXIT.usage);
}
