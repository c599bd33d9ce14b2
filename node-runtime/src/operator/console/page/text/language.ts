/** The language of the page, and numbers and times in it. */
import { signal } from '@preact/signals'
import { stored } from '../state/stored.ts'
import type { Dictionary } from './en.ts'

export const language = stored<string>(
  'localStorage',
  'language',
  navigator.language.startsWith('zh') ? 'zh-Hans' : 'en',
)

/** The first load has only the texts of one language. */
async function textsOf(name: string): Promise<Dictionary> {
  return name === 'zh-Hans' ? (await import('./zh.ts')).zh : (await import('./en.ts')).en
}

const texts = signal(await textsOf(language.value))

/** Rejects, and changes nothing, when the texts cannot be fetched. */
export async function speak(name: string): Promise<void> {
  texts.value = await textsOf(name)
  language.value = name
}

export function t(): Dictionary {
  return texts.value
}

export function number(value: number): string {
  return value.toLocaleString('en')
}

export function span(ms: number): string {
  const { units } = t()
  if (ms < 1_000) return `${Math.max(0, Math.round(ms))} ${units.ms}`
  if (ms < 120_000) return `${Number((ms / 1_000).toFixed(ms < 10_000 ? 1 : 0))} ${units.s}`
  if (ms < 7_200_000) return `${Math.round(ms / 60_000)} ${units.min}`
  return ms < 172_800_000 ? `${Math.round(ms / 3_600_000)} ${units.h}` : `${Math.round(ms / 86_400_000)} ${units.d}`
}

/** `2026-11-30 14:00:05`, in the time zone of the browser: the Swedish format is that of ISO 8601. */
export function time(at: number): string {
  return new Date(at).toLocaleString('sv')
}
