/** The broker's defaults for settings of topics that have no effect here (topic-without-effect.ts). */
import type { KeyRow } from '../key-row.ts'

export const BROKER_KEYS_WITHOUT_EFFECT = {
  'log.preallocate': {
    type: 'boolean',
    default: false,
    dynamic: 'cluster',
    withoutEffect: 'segment files grow as they are written',
    doc: 'Whether the broker reserves the full size of a segment file when it creates the file.',
  },
} as const satisfies Readonly<Record<string, KeyRow>>
