import { BatonError } from '@baton/shared/base/errors'
import { oneLine } from '../text/inert.ts'

/** The only error whose message is printed as several lines. In any other, a line break may be that of another party (CLI29). */
export class ListingError extends BatonError {
  constructor(
    code: BatonError['code'],
    lines: readonly string[],
    options: ConstructorParameters<typeof BatonError>[2],
  ) {
    super(code, lines.map(oneLine).join('\n'), options)
  }
}
