import { jsonSchema } from '../../config/json-schema.js';
import { BatonCommand } from '../command.js';

export default class Schema extends BatonCommand {
  static override summary = 'print the JSON Schema of the cluster file, for editors';
  static override description =
    'Editors with the YAML language server use it for a file that begins with "# yaml-language-server: $schema=cluster.schema.json".';
  static override examples = ['<%= config.bin %> <%= command.id %> > /etc/baton/cluster.schema.json'];

  async run(): Promise<void> {
    await this.parse(Schema);
    this.logJson(jsonSchema());
  }
}
