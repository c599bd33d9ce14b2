/** Where Cloudflare can keep Durable Objects. */

export const JURISDICTIONS = ['eu', 'us', 'fedramp', 'fedramp-high']
export const LOCATION_HINTS = ['wnam', 'enam', 'sam', 'weur', 'eeur', 'apac', 'apac-ne', 'apac-se', 'oc', 'afr', 'me']
