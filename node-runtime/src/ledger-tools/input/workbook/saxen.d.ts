/** The part of saxen that Baton uses. The package has no types. */
declare module 'saxen' {
  export class Parser {
    on(
      event: 'openTag',
      listener: (
        name: string,
        attributes: () => Record<string, string>,
        decode: unknown,
        isEmpty: boolean,
        context: () => { readonly data: string },
      ) => void,
    ): this
    on(
      event: 'closeTag' | 'text' | 'cdata' | 'attention' | 'comment' | 'question',
      listener: (text: string) => void,
    ): this
    on(event: 'error' | 'warn', listener: (error: Error) => void): this
    write(xml: string): this
    end(): unknown
  }
}
