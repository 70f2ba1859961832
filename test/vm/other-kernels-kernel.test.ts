/** Tests a cluster on the kernels of Debian 11 and Debian 13, in virtual machines. */
import { describeClusterOn } from './cluster-tests.js';

describeClusterOn('5.10');
describeClusterOn('6.12');
