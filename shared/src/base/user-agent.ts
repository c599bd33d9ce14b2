/** CP7: the header with which every request of Baton says who sends it. Firewalls for web sites challenge requests without it. */
export function userAgent(version: string): { readonly 'user-agent': string } {
  return { 'user-agent': `baton/${version}` }
}
