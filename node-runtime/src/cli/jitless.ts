/**
 * Otherwise zod generates code at the first use of each schema: in a node that is often in a failover, and a short command never gains the time back.
 * Each schema reads the setting when it is built, so import this file first.
 */
import { config } from 'zod'

config({ jitless: true })
