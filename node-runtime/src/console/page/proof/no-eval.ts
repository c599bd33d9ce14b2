/** zod would try `new Function` when a schema is made, and the content security policy would report that. */
import { z } from 'zod'

z.config({ jitless: true })
