/**
 * Tests a cluster on the kernels of Debian 11 and Debian 13, in virtual machines.
 *
 * In CI, test/vm/debian-12-kernel.test.ts covers this feature.
 * @module-tag release
 */
import { describeClusterOn } from './cluster-tests.js';

describeClusterOn('5.10');
describeClusterOn('6.12');
