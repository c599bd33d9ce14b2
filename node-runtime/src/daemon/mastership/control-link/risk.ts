/** RG14: what a probe has found that would keep a failover from using the control plane. */
export interface Risk {
  readonly what: 'connection' | 'registry' | 'certificate' | 'disk'
  readonly why: string
}
