/** Makes the manifest that a leader has found agree with its log. */
import { asNewEdition, editionOf, isLoss } from './grace.ts'
import { manifestKey } from './layout.ts'
import { isWithoutBackup } from './left-out.ts'
import { cutAt, emptyAt, withStart } from './manifest-changes.ts'
import type { Manifest } from './manifest.ts'
import { BucketError } from './object-store.ts'
import type { Source } from './upload-plan.ts'
import { editionsOf, partOf } from './editions.ts'

/** Log and bucket have the same records before `fork`. `isNew`: the bucket had no manifest. Throws BucketError. */
export function fitted(
  former: Manifest,
  { log }: Source,
  { fork, isNew, nowMs }: { readonly fork: number; readonly isNew: boolean; readonly nowMs: number },
): Manifest {
  const localStart = Math.max(log.logStartOffset, log.firstSegmentOffset)
  let next = cutAt(former, fork, nowMs)
  if (next.endOffset < localStart && log.logStartOffset < localStart) {
    // A new manifest would give up the only copy of these records. Only an unclean election has done that already.
    if (!next.setAside.some(isLoss) && (isNew || next.segments.length > 0)) {
      throw new BucketError(
        `${manifestKey(log)} is missing or too old: it lacks the tiered records before offset ${localStart}`,
      )
    }
    next = cutAt(next, next.startOffset, nowMs)
  }
  const isCut = next !== former
  if (next.segments.length > 0) return isCut ? asNewEdition(former, next, 'lost', nowMs) : former
  if (!isCut && localStart >= former.endOffset) {
    // A backup that continues also gets the deleted records that the disk still has.
    const begins = isNew || isWithoutBackup(former.topic)
    return withStart(former, begins ? localStart : log.firstSegmentOffset)
  }
  const why = isCut && former.endOffset > log.logStartOffset ? 'lost' : 'removed'
  return asNewEdition(former, emptyAt(next, localStart, nowMs), why, nowMs)
}

/** A log from an old copy of its disk may begin before the manifest. The removed segments then count again, if they are still there. */
export function reachingBack(manifest: Manifest, { log }: Source): Manifest {
  const { startOffset, endOffset } = manifest
  if (log.logStartOffset >= startOffset || log.hasLostStart || !log.missing.isEmpty) return manifest
  const { log: whole, gaps } = partOf(editionsOf(manifest).at(-1)!, log.logStartOffset, endOffset)
  return gaps.every(([, upTo]) => upTo <= whole.startOffset) ? { ...manifest, ...whole } : manifest
}

/** For a topic with `backup.enable=false`. */
export function emptied(former: Manifest, nowMs: number): Manifest {
  return former.endOffset === 0 ? former : asNewEdition(former, emptyAt(former, 0, nowMs), 'removed', nowMs)
}

/** The manifest as a leader continues it: with an edition, and without the notes of a restore. */
export function continued({ rewound: _ofRestore, ...manifest }: Manifest): Manifest {
  return { ...manifest, edition: editionOf(manifest), state: 'live' }
}
