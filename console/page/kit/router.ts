/** The address of the view that is shown. It holds tabs, filters and sorting, so a link shows the same to a colleague. */
import { signal } from '@preact/signals'

import { addressOf, href, type Params } from './address.ts'

export const route = signal(addressOf(location.hash))

addEventListener('hashchange', () => (route.value = addressOf(location.hash)))

export function go(address: string): void {
  location.hash = address
  route.value = addressOf(address)
}

/** A component that reads a parameter is drawn again when the address changes. */
export function param(name: string, otherwise = ''): string {
  return route.value.params.get(name) ?? otherwise
}

/** An empty or undefined value removes the parameter. The browser's history gets no new entry. */
export function setParams(changes: Params): void {
  const { path, params: before } = route.peek()
  const params = new URLSearchParams(before)
  for (const [name, value = ''] of Object.entries(changes)) {
    if (value === '') params.delete(name)
    else params.set(name, String(value))
  }
  route.value = { path, params }
  history.replaceState(null, '', href(path, params))
}
