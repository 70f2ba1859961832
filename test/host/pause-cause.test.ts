import { expect, test } from 'vitest';
import { isVirtualMachine } from '../../src/host/pause-cause.js';

test.each<[string, string, boolean]>([
  ['/proc/cpuinfo', 'model name\t: x\nflags\t\t: fpu hypervisor lahf_lm\n', true],
  ['/proc/cpuinfo', 'flags\t\t: fpu vmx\n', false],
  ['/proc/device-tree/compatible', 'linux,dummy-virt\0', true],
  ['/proc/device-tree/compatible', 'raspberrypi,4-model-b\0brcm,bcm2711\0', false],
  ['/sys/class/dmi/id/sys_vendor', 'QEMU\n', true],
  ['/sys/class/dmi/id/sys_vendor', 'Dell Inc.\n', false],
])('%s with %j indicates a virtual machine: %s', (file, text, expected) => {
  expect(isVirtualMachine((path) => (path === file ? text : null))).toBe(expected);
});
