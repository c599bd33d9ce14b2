import { setFlagsFromString } from 'node:v8'

/**
 * Lets V8 collect the old generation when it has doubled. Otherwise it grows to four times the live data, which is about 80 MB more under full load.
 *
 * Call it when the node runs. With another value of this option V8 refuses the cached code of Node's modules, so a start would take longer. And a
 * later Node that does not know the option only prints a line, while it would not start with it on its command line.
 */
export function limitHeapGrowth(): void {
  setFlagsFromString('--heap-growing-percent=100')
}
