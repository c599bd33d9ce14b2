/** The settings of the ledger, which genesis and actions name. */

/**
 * `unknown-keys`: 1 if keys that no member has admitted may write. `format-1`: 1 if transactions of format 1 are accepted. `units`: how many units of
 * the network may exist. `member-units`: how many of them each member may mint, from version 3 of the ledger rules on.
 * `member-bytes`, `unknown-bytes`: bytes of transactions a day for each member, and for all unknown keys together.
 */
export const SETTINGS = ['unknown-keys', 'format-1', 'units', 'member-bytes', 'unknown-bytes', 'member-units'] as const
export type SettingName = (typeof SETTINGS)[number]
