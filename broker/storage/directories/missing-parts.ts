/** Finds out that a part of a log directory is somewhere else. A start without that part would lose its records. */
import { basename } from 'node:path'
import { parsePartitionDirectory, PARTITION_METADATA } from '../file-names.ts'
import type { Files } from '../files.ts'
import { markerOf, missingJournals } from '../log/journal-file.ts'
import { COMPLETE_SINCE } from './completeness.ts'

/** Throws an error that says what to do. Changes nothing. */
export function mustBeWhole(files: Files, directory: string): void {
  const entries = files.list(directory)
  // Release 0.6 removes a journal, but not its marker.
  const hasHiddenFiles = entries.some(({ name }) => name === COMPLETE_SINCE)
  const journals = hasHiddenFiles ? [] : missingJournals(files, directory)
  if (journals.length > 0) {
    throw new Error(
      `its hidden files are missing, and ${basename(journals[0]!)} may have acknowledged records. If it is a copy, copy it ` +
        `again with: cp -a OLD/. ${directory}/ If the original is gone, start without them after: rm ${journals.map(markerOf).join(' ')}`,
    )
  }
  for (const { name, isDirectory } of entries) {
    const link = `${directory}/${name}`
    if (parsePartitionDirectory(name) === undefined || !files.isLink(link)) continue
    // The mount point of a missing disk is an empty folder.
    if (
      isDirectory &&
      files.list(link).some((entry) => entry.name.endsWith('.log') || entry.name === PARTITION_METADATA)
    )
      continue
    throw new Error(
      `the link ${link} leads to no partition. Mount the file system of its target, and start again. ` +
        `If the target is lost, start without its records after: rm ${link}`,
    )
  }
}
