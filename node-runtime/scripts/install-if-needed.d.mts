/** Why `root/node_modules` is not an installation of `root/package-lock.json`, or null when it is. */
export function whyInstall(root: string): string | null
export function whyUnsupported(system: {
  platform: string
  arch: string
  hasGlibc: boolean
}): [what: string, remedy: string] | null
export function linkNode(root: string, running?: { execPath: string; versions: { node: string } }): boolean
