/** Puts a schedule into the text of a cluster file, or takes it out. Comments and the plan's other keys stay. */
import { readDocument } from '../config/document.js';
import { Editor } from '../first-file/editor.js';

/** `keys`: of `drill`, as they are to be written; null: the package gets no `drill`. */
export function withDrill(text: string, name: string, keys: Record<string, string | string[]> | null): string {
  const path = ['packages', name, 'drill'];
  const editor = new Editor(text);
  if (keys === null) editor.remove(path);
  else if (!readDocument(text, { asWritten: true }).document.hasIn(path)) editor.set(path, keys, { isLine: true });
  else for (const [key, value] of Object.entries(keys)) editor.set([...path, key], value);
  return editor.text();
}
