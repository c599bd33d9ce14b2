/** A program that ends the processes with the mark in its argument. The guard of a command runs it when the node has been killed (SG5). */
import { endFamily } from './processes.ts'

await endFamily({ mark: process.argv[2]! })
