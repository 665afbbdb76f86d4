/** What a visitor has chosen for this browser, and what the browser says about itself. */
import { computed, effect, type ReadonlySignal, signal, type Signal } from '@preact/signals'

export const zone = stored('zone', ['local', 'utc'])
export const theme = stored('theme', ['system', 'light', 'dark'])
export const shortcuts = stored('shortcuts', ['on', 'off'])
export const isNarrow = matches('(max-width: 760px)')
export const isHidden = signal(document.hidden)

const prefersDark = matches('(prefers-color-scheme: dark)')
export const isDark = computed(() => (theme.value === 'system' ? prefersDark.value : theme.value === 'dark'))

document.addEventListener('visibilitychange', () => (isHidden.value = document.hidden))
effect(() => {
  document.documentElement.dataset['theme'] = theme.value
})

/** The first choice is the default. A browser may forbid storage; the choice then lasts until the page closes. */
function stored<const Choice extends string>(name: string, choices: readonly Choice[]): Signal<Choice> {
  const key = `brokerkit.${name}`
  const chosen = signal(choices[0]!)
  try {
    chosen.value = choices.find((choice) => choice === localStorage.getItem(key)) ?? chosen.value
    chosen.subscribe((choice) => localStorage.setItem(key, choice))
  } catch {}
  return chosen
}

function matches(query: string): ReadonlySignal<boolean> {
  const media = matchMedia(query)
  const isMatching = signal(media.matches)
  media.addEventListener('change', () => (isMatching.value = media.matches))
  return isMatching
}
