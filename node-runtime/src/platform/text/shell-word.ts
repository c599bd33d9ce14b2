const PLAIN = /^[\p{L}\p{M}\p{N}_@%+=:,./-]+$/u

/** `text` as one word of a command that can be pasted into a shell: `/srv/it's here` → `'/srv/it'\''s here'`. */
export function shellWord(text: string): string {
  return PLAIN.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`
}
