/** The colors are those of the console. A print is always light. */
export const STYLE = `
:root {
  color-scheme: light dark;
  --page: light-dark(#f4f6f9, #0f131a); --card: light-dark(#fff, #181e28); --line: light-dark(#dde2ea, #2b3442);
  --text: light-dark(#17202e, #e6eaf1); --soft: light-dark(#525e70, #a3aec0);
  --accent: light-dark(#2152c4, #8fb3ff); --accent-back: light-dark(#edf2fe, #1b2944);
}
:root:has(#light:checked) { color-scheme: light }
:root:has(#dark:checked) { color-scheme: dark }
.passed { --tone: light-dark(#14713d, #62d08f); --back: light-dark(#e9f7ee, #14291f) }
.interrupted { --tone: light-dark(#8a5300, #f2bd57); --back: light-dark(#fff5df, #2e2512) }
.failed { --tone: light-dark(#b42323, #ff948c); --back: light-dark(#fdeeed, #351b1c) }
* { box-sizing: border-box }
body { max-width: 60rem; margin: 0 auto; padding: 1rem; background: var(--page); color: var(--text);
  font: 0.9375rem/1.5 system-ui, sans-serif; font-variant-numeric: tabular-nums; overflow-wrap: break-word }
nav, fieldset { display: flex; flex-wrap: wrap; justify-content: end; gap: 0.25rem 1rem; border: 0; margin: 0; padding: 0 }
a { color: var(--accent) }
h1 { margin: 0; font-size: 1.5rem }
h2 { margin: 0 0 0.5rem; font-size: 1.0625rem; break-after: avoid }
p, ul, dl, figure { margin: 0.4rem 0 }
small, figcaption { display: block; margin-top: 0.4rem; color: var(--soft); font-size: 0.8125rem }
code { font: 0.75rem/1.4 ui-monospace, monospace; overflow-wrap: anywhere; white-space: pre-wrap }
b { color: var(--tone) }
section { margin: 1rem 0; padding: 1rem; border: 1px solid var(--line); border-radius: 0.5rem; background: var(--card) }
section[class] { border-left: 0.4rem solid var(--tone); background: var(--back) }
section[class] h2 { color: var(--tone); font-size: 1.25rem }
dl { display: grid; grid-template-columns: max-content minmax(0, 1fr); gap: 0.2rem 1.5rem }
dt { color: var(--soft) }
dd { margin: 0 }
table { width: 100%; border-collapse: collapse; font-size: 0.875rem }
th, td { padding: 0.3rem 0.75rem 0.3rem 0; border-bottom: 1px solid var(--line); text-align: left; vertical-align: baseline }
th { color: var(--soft); font-weight: 600 }
td:has(> code) { min-width: 15.5rem }
td:has(> bdi) { overflow-wrap: anywhere; min-width: 12rem }
td:has(> bdi, > small) ~ td:last-child { width: 15.5rem }
time, samp { white-space: nowrap; font: inherit }
section > small { break-before: avoid }
tr, figure { break-inside: avoid }
svg { display: block; width: 100%; height: 5rem; border-bottom: 1px solid var(--soft) }
rect { fill: var(--accent-back) }
path { stroke: var(--accent) }
.axis { display: flex; justify-content: space-between; margin: 0 }
.blank { height: 3.5rem; border-bottom: 1px solid var(--soft); color: var(--soft); break-inside: avoid }
@media screen { .table { overflow-x: auto } }
@media print {
  :root:root:root:root:has(*, #light) { color-scheme: light; font-size: 10pt }
  body { max-width: none; padding: 0; background: none }
  nav { display: none }
  section:not([class]) { padding: 0; border: 0; background: none }
  section:not(:has(table)) { break-inside: avoid }
}
@page { margin: 15mm; @bottom-center { content: counter(page) ' / ' counter(pages); font: 8pt system-ui, sans-serif } }
`
