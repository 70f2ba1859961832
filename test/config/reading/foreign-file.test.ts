import { expect, test } from 'vitest';
import { parseClusterFile } from '../../src/config/parse.js';

test.each([
  [
    '! Configuration File for keepalived\nvrrp_instance VI_1 {\n  state MASTER\n}\n',
    'c:2:1: this is a configuration of keepalived; ',
  ],
  ['totem {\n  version: 2\n  cluster_name: shop\n}\n', 'c:1:1: this is a configuration of corosync; '],
  [
    '<?xml version="1.0"?>\n<cib crm_feature_set="3.16.2"><configuration/></cib>\n',
    'c:2:1: this is a configuration of Pacemaker; ',
  ],
  ['node 1: alpha\nprimitive ip ocf:heartbeat:IPaddr2\n', 'c:2:1: this is a configuration of Pacemaker; '],
  ['network:\n  version: 2\n  ethernets: {}\n', 'c:1:1: this is a configuration of netplan; '],
  ['auto eth0\niface eth0 inet static\n', 'c:2:1: this is a configuration of ifupdown; '],
  ['title: x\ntopology: {}\nsteps: []\n', 'c:2:1: this is a scenario; run it with: baton scenario run'],
])('says what a file is that is none of baton: %j', (text, message) => {
  expect(() => parseClusterFile(text, 'c')).toThrow(message);
});
