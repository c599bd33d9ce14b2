import { setFlagsFromString } from 'node:v8'

/**
 * Lets V8 collect the old generation when it has 2.5 times its live data. By default it may grow to four times.
 * The young generation is collected by one thread: on a busy host, several need more processor time and wait for each other.
 *
 * Call it when the modules are loaded. With other values of these options V8 refuses the cached code of Node's modules, so a start would take longer. And a
 * later Node that does not know an option only prints a line, while it would not start with it on its command line.
 */
export function limitHeapGrowth(): void {
  setHeapGrowth('usual')
  setFlagsFromString('--no-parallel-scavenge')
}

/** `tight` collects at 1.8 times the live data. That saves memory under full load, but a node with a small heap would collect all the time. */
export function setHeapGrowth(growth: 'usual' | 'tight'): void {
  setFlagsFromString(`--heap-growing-percent=${growth === 'tight' ? 80 : 150}`)
}
