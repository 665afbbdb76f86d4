/** Offers the hits of a search as a file. The browser downloads it by itself, so its size does not matter. */
import { useState } from 'preact/hooks'

import { type Export, exportRecords, type Query } from '../../api/messages.ts'
import { Dialog, downloadUrl, Icon, Segments, session } from '../kit/index.ts'

const FORMATS = [
  ['jsonl', 'JSON lines'],
  ['csv', 'CSV'],
] as const

export function ExportDialog({ query, onClose }: { query: Query; onClose: () => void }) {
  const [format, setFormat] = useState<Export['format']>('jsonl')
  const download = (
    <>
      <span class="grow" />
      <a
        class="button primary"
        download
        href={downloadUrl(exportRecords, { ...query, format })}
        onClick={() => setTimeout(onClose)}
      >
        <Icon name="download" />
        Download
      </a>
    </>
  )
  return (
    <Dialog title="Export" onClose={onClose} actions={download}>
      <p>
        The file has{' '}
        {Object.keys(query).length === 1 ? 'all records of the topic' : 'all hits of this search'}, not only
        the listed ones. They are whole, and sorted by partition and offset.
      </p>
      <Segments label="Format" options={FORMATS} value={format} onChange={setFormat} />
      <p class="hint">
        {session.value?.hasSchemas &&
          'A key or value with a schema becomes JSON, and its encoding names the schema. '}
        Bytes that are not text become base64.{' '}
        {format === 'csv' &&
          'A cell that begins with =, +, - or @ gets an apostrophe, so that no spreadsheet runs it. '}
        A line with “error” names missing offsets: damaged ones, deleted ones, and those behind an open
        transaction. The download fails if a partition cannot be read, or while another export runs.
        {query.field && ' The filter on a field leaves out values that are not JSON.'}
      </p>
    </Dialog>
  )
}
