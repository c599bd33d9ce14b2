/** Gives commander the types of `extra-typings`, which infer the arguments and options of a command from its declaration. No code is loaded for it. */
declare module 'commander' {
  export * from '@commander-js/extra-typings'
}
