import { buildConfigJsonSchema } from '../../config/schema/json-schema.js';
import { BatonCommand } from '../command.js';

export default class Schema extends BatonCommand {
  static override summary = 'Print the JSON Schema of the configuration file';
  static override description =
    'Editors that use the YAML language server can then validate and complete the configuration file. Save the schema next to that file, and begin the file with the line "# yaml-language-server: $schema=cluster.schema.json".';
  static override examples = ['<%= config.bin %> <%= command.id %> > /etc/baton/cluster.schema.json'];

  async run(): Promise<void> {
    await this.parse(Schema);
    this.logJson(buildConfigJsonSchema());
  }
}
