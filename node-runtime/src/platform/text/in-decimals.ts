/** An amount in minor units as people write it: 1250 with 2 decimals is `12.50`. */
export function inDecimals(amount: number | bigint, decimals: number): string {
  const digits = `${amount}`.padStart(decimals + 1, '0')
  return decimals === 0 ? digits : `${digits.slice(0, -decimals)}.${digits.slice(-decimals)}`
}
