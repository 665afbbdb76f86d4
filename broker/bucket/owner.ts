/** `owner.json` names the one cluster that may write and delete below the prefix. Only a restore changes the owner. */
import { string } from '../metadata/json-values.ts'
import { count, encodeDocument, type Fields, readDocument, type Tagged } from './documents.ts'
import { OWNER_KEY } from './layout.ts'
import type { CallOptions, ObjectStore, PutOptions } from './object-store.ts'

export interface Owner {
  readonly clusterId: string
  /** A restore has taken the prefix and is not finished. No broker writes meanwhile. */
  readonly isRestoring: boolean
  /** Whenever this number changes, the brokers upload what they have at once. */
  readonly requests: number
}

export function readOwner(store: ObjectStore, options?: CallOptions): Promise<Tagged<Owner> | undefined> {
  return readDocument(store, OWNER_KEY, decodeOwner, options)
}

export function writeOwner(store: ObjectStore, owner: Owner, options: PutOptions): Promise<string> {
  return store.put(OWNER_KEY, encodeDocument(owner), options)
}

function decodeOwner({ clusterId, isRestoring, requests }: Fields): Owner {
  return {
    clusterId: string(clusterId, 'clusterId'),
    isRestoring: isRestoring === true,
    requests: count(requests, 'requests'),
  }
}
