/**
 * Adds a drill schedule to the text of a configuration file, or removes it. Comments and the schedule's other keys are
 * preserved.
 */

import { ConfigEditor } from '../../config/editor.js';
import { parseConfigYaml } from '../../config/reading/yaml-reader.js';

/** Returns the text with these `keys` set under the package's `drill`. If `keys` is null, `drill` is removed. */
export function withDrillSchedule(text: string, name: string, keys: Record<string, string | string[]> | null): string {
  const path = ['packages', name, 'drill'];
  const editor = new ConfigEditor(text);
  if (keys === null) editor.remove(path);
  else if (!parseConfigYaml(text).document.hasIn(path)) editor.set(path, keys, { isLine: true });
  else for (const [key, value] of Object.entries(keys)) editor.set([...path, key], value);
  return editor.text();
}
