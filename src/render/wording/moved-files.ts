/** Says what becomes of a package's copied files when an operator moves it. */

import type { MovedFiles } from '../../core/request.js';
import { joinWithAnd } from '../text/words.js';

/** `failure` is the reason why a copy has just failed, if one was tried. */
export function describeFilesLeftBehind({ package: name, paths, from, to }: MovedFiles, failure?: string): string {
  const loss = `Changes to ${joinWithAnd(paths)} since the last copy would stay on ${from} when ${name} moves to ${to}.`;
  const attempt =
    failure === undefined ? '' : ` The copy failed: ${failure.replaceAll('\n', '. ').replace(/\.$/, '')}.`;
  return `${loss}${attempt} To copy them first, run as root on ${from}: baton copy run ${name} --to ${to}`;
}

export function describePlannedCopy({ paths, to }: MovedFiles): string {
  return `The command would first copy ${joinWithAnd(paths)} to ${to}.`;
}
