/**
 * The messages between the store (embedded.ts) and its thread (embedded-worker.ts). They are plain values, so they can
 * be copied.
 */
import type { LeaseRow, PlainTransaction } from './embedded-database.ts'

export type Call =
  | { readonly name: 'open' }
  | { readonly name: 'commit'; readonly transaction: PlainTransaction }
  | { readonly name: 'addLease'; readonly row: LeaseRow }
  | { readonly name: 'beat'; readonly lease: string }
  | { readonly name: 'endLease'; readonly lease: string }
  | { readonly name: 'leaseLeftMs'; readonly key: string }

/** `close` ends the thread. It gets no answer. */
export type ToThread =
  | { readonly id: number; readonly call: Call; readonly timeoutMs: number }
  | { readonly close: true }

/** Only an error's name and message are sent. The name tells whether it is one of the store's errors. */
export interface PlainError {
  readonly name: string
  readonly message: string
}

/** Updates arrive in order. The update with a commit's changes arrives before the commit's answer. */
export type FromThread =
  // A TreeUpdate as JSON. To parse it takes a third of the time that a copy of its objects would take.
  | { readonly update: string }
  | { readonly id: number; readonly value: unknown }
  | { readonly id: number; readonly error: PlainError }
  | { readonly log: 'info' | 'warn' | 'error'; readonly fields: object; readonly message: string }
