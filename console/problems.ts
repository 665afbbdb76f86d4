/** The problems that the page lists: the findings of the watch, and the findings that only the alerts know. */
import { isDeepStrictEqual } from 'node:util'

import { type Finding, SEVERITIES } from '../diagnosis/finding.ts'
import type { Changing } from './parts.ts'

type Findings = readonly Finding[]

export class Problems implements Changing<Findings> {
  /** The most severe comes first. */
  current: Findings
  readonly #watch: Changing<Findings>
  readonly #listeners = new Set<(findings: Findings) => void>()
  #fromAlerts: Findings = []

  constructor(watch: Changing<Findings>) {
    this.#watch = watch
    this.current = watch.current
    watch.subscribe(() => this.#publish())
  }

  subscribe(listener: (findings: Findings) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  setFromAlerts(findings: Findings): void {
    if (isDeepStrictEqual(findings, this.#fromAlerts)) return
    this.#fromAlerts = findings
    this.#publish()
  }

  #publish(): void {
    const watched = this.#watch.current
    const added = this.#fromAlerts.filter(
      ({ kind, node, about }) =>
        !watched.some((one) => one.kind === kind && one.node === node && one.about === about),
    )
    const rank = ({ severity }: Finding): number => SEVERITIES.indexOf(severity)
    this.current = [...watched, ...added].toSorted((a, b) => rank(a) - rank(b))
    for (const listener of this.#listeners) listener(this.current)
  }
}
