/** A command for `--signer-command` that needs only Node: it signs its standard input with a key in PEM, and prints base64. */
export function signerCommandFor(keyFile: string): string {
  const script = 'crypto.sign(null, fs.readFileSync(0), fs.readFileSync(process.argv[1])).toString("base64")'
  return `"${process.execPath}" -p '${script}' "${keyFile}"`
}
