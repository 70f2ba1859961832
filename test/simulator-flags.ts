/**
 * V8's flags for a process that runs the simulator on a machine whose cores are all in use. By default, the optimizing
 * compiler and the collector's threads take more than a third of the CPU time, because the state machine has thousands
 * of warm functions and no hot one. Without TurboFan, V8 still has its cheaper optimizing compiler, Maglev.
 */
export const SIMULATOR_FLAGS = [
  '--min-semi-space-size=32',
  '--single-threaded-gc',
  '--max-valid-polymorphic-map-count=12',
  '--no-turbofan',
];
