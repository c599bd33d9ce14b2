/** Sizes on a disk as people write them: 500MB, 200GB, 2TB, or the same in MiB, GiB and TiB. */

const UNIT_BYTES: Readonly<Record<string, number>> = {
  kB: 1e3,
  MB: 1e6,
  GB: 1e9,
  TB: 1e12,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
  TiB: 2 ** 40,
}

/** In bytes; null when `text` is no size. */
export function readSize(text: string): number | null {
  const match = /^(\d{1,6}(?:\.\d{1,3})?) ?(kB|[MGT]i?B)$/.exec(text)
  const bytes = match === null ? 0 : Math.round(Number(match[1]) * UNIT_BYTES[match[2]!]!)
  return bytes > 0 && Number.isSafeInteger(bytes) ? bytes : null
}

export function sizeText(bytes: number): string {
  const unit = ['TB', 'GB', 'MB'].find((each) => bytes >= UNIT_BYTES[each]!) ?? 'kB'
  return `${Number((bytes / UNIT_BYTES[unit]!).toPrecision(3))} ${unit}`
}
