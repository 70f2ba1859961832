import { expect, test } from 'vitest';
import { parseClusterFile } from '../../../src/config/parse.js';

test.each([
  [
    '! Configuration File for keepalived\nvrrp_instance VI_1 {\n  state MASTER\n}\n',
    'c:2:1: this is a keepalived configuration; ',
  ],
  ['totem {\n  version: 2\n  cluster_name: shop\n}\n', 'c:1:1: this is a corosync configuration; '],
  [
    '<?xml version="1.0"?>\n<cib crm_feature_set="3.16.2"><configuration/></cib>\n',
    'c:2:1: this is a Pacemaker configuration; ',
  ],
  ['node 1: alpha\nprimitive ip ocf:heartbeat:IPaddr2\n', 'c:2:1: this is a Pacemaker configuration; '],
  ['network:\n  version: 2\n  ethernets: {}\n', 'c:1:1: this is a netplan configuration; '],
  ['auto eth0\niface eth0 inet static\n', 'c:2:1: this is an ifupdown configuration; '],
  [
    'title: x\ntopology: {}\nsteps: []\n',
    'c:2:1: this is a test scenario, not a configuration file; run: baton scenario run',
  ],
])('the parser identifies a file that is not a baton configuration: %j', (text, message) => {
  expect(() => parseClusterFile(text, 'c')).toThrow(message);
});
