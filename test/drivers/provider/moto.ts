/** Finds moto, an imitation of the AWS API, or installs it from conda-forge. */

import { join } from 'node:path';
import { findCondaPrograms } from '../../kit/conda.js';

/** Returns the path of `moto_server`. */
export function findMoto(): string {
  return join(findCondaPrograms('moto', 'moto_server', ['moto', 'flask', 'flask-cors']), 'moto_server');
}
