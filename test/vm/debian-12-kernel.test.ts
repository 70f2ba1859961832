/** Tests a cluster on the kernel of Debian 12, in a virtual machine. */

import { describeClusterOn } from './cluster-tests.js';

describeClusterOn('6.1');
