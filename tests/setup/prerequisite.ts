/**
 * What some tests need beyond npm packages: etcd, Java tools, systemd hosts, Terraform. Each prerequisite is
 * one file of this folder. `npm run test:setup` ensures all of them, and a test file merely
 * finds them.
 */
import path from 'node:path'

/**
 * Where prerequisites keep what they built or downloaded. The folder survives between runs and is never
 * committed.
 */
export const TOOLS_FOLDER = path.resolve(import.meta.dirname, '../../.test-tools')

/** Either the values (paths, versions) that tests need of a prerequisite, or what is missing and why. */
export type Availability<T> =
  | { readonly available: true; readonly value: T }
  | { readonly available: false; readonly missing: string }

export interface Prerequisite<T> {
  readonly name: string
  /** Only `npm run soak` needs it. */
  readonly isForSoak?: true
  /** Looks for the prerequisite without changing anything. */
  find(): Promise<Availability<T>>
  /**
   * Installs or builds the prerequisite where possible (apt as root, npm, Maven, Go), and looks again.
   * Idempotent.
   */
  ensure(report: (line: string) => void): Promise<Availability<T>>
}
