/** The files of the page. They name each other with relative URLs, so the page works below any path of a proxy. */
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'

import { stateOfFile } from '../../common/runtime/certificate-files.ts'

const BUILT = path.resolve(import.meta.dirname, '../../lib/console')

const SHELL = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>brokerkit</title>
<link rel="icon" href="favicon.svg" type="image/svg+xml">
<link rel="stylesheet" href="page.css">
<script type="module" src="page.js"></script>
</head>
<body><noscript>This page needs JavaScript.</noscript></body>
</html>
`

const ICON = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32">
<rect width="32" height="32" rx="7" fill="#2563eb"/>
<path d="M8 10h16M8 16h10M8 22h13" stroke="#fff" stroke-width="3.5" stroke-linecap="round"/>
</svg>
`

/** A file without `text` is in lib/console/. */
export const PAGE_FILES: ReadonlyMap<string, { readonly type: string; readonly text?: string }> = new Map([
  ['', { type: 'text/html', text: SHELL }],
  ['favicon.svg', { type: 'image/svg+xml', text: ICON }],
  ['page.js', { type: 'text/javascript' }],
  ['page.css', { type: 'text/css' }],
])

interface Packed {
  readonly state: string
  readonly etag: string
  readonly plain: Buffer
  readonly gzipped: Buffer
}

const packed = new Map<string, Packed>()

/** A file is read again when it has changed, so a new build of the page needs no restart. */
export async function pageFile(name: string): Promise<Packed> {
  const { text } = PAGE_FILES.get(name)!
  const file = path.join(BUILT, name)
  const state = text === undefined ? stateOfFile(file) : ''
  if (packed.get(name)?.state !== state) {
    const plain = text === undefined ? await readFile(file) : Buffer.from(text)
    const etag = `W/"${createHash('sha256').update(plain).digest('base64url').slice(0, 20)}"`
    packed.set(name, { state, etag, plain, gzipped: await promisify(gzip)(plain) })
  }
  return packed.get(name)!
}
