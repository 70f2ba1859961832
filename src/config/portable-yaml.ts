/**
 * Writes YAML that keeps its meaning when another tool reads and saves it. Ansible and Salt use PyYAML, which implements
 * YAML 1.1 and would turn `-0` into `0`, `010` into `8`, and the key `on` into `true`.
 */

import { Document, Scalar, Schema, visit, type SchemaOptions, type ToStringOptions } from 'yaml';

/** These words are not strings to other tools either, but they are saved as they were written. */
const CANONICAL = /^(?:0|-?[1-9]\d{0,14}|true|false)$/;
/** PyYAML gives `=` a type of its own. In a flow collection, it ends a value at `?` or a tab, and cannot begin one with `:`. */
const MISREAD_BY_PYYAML = /^=$|^:|[?\t]/;
const TYPED = ['yaml-1.1', 'core'].flatMap((schema) =>
  new Schema({ schema }).tags.flatMap((tag) => ('test' in tag && tag.test ? tag.test : [])),
);

function needsQuotes(text: string): boolean {
  return MISREAD_BY_PYYAML.test(text) || (!CANONICAL.test(text) && TYPED.some((pattern) => pattern.test(text)));
}

/** Returns the text of the document, after it has quoted every string that another tool could misread. */
export function portableYamlText(document: Document, options: ToStringOptions = {}): string {
  visit(document, {
    Scalar: (position, node) => {
      const { value, type = Scalar.PLAIN } = node;
      if (typeof value !== 'string' || type !== Scalar.PLAIN || (position === 'key' && value === '<<')) return;
      if (needsQuotes(value)) node.type = value.includes('\n') ? Scalar.QUOTE_DOUBLE : Scalar.QUOTE_SINGLE;
    },
  });
  return document.toString(options);
}

export function stringifyPortableYaml(value: unknown, options: SchemaOptions & ToStringOptions = {}): string {
  return portableYamlText(new Document(value, { ...options, aliasDuplicateObjects: false }), options);
}
