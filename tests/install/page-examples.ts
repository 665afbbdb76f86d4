import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { ROOT } from './user.ts'

/** Writes the examples of docs/test-broker.md into a project. The first line of each is a comment with its file's name. */
export function writePageExamples(project: string): void {
  const page = readFileSync(path.join(ROOT, 'docs/test-broker.md'), 'utf8')
  for (const [, name, code] of page.matchAll(/```js\n\/\/ (\S+)\n(.*?)```/gs))
    writeFileSync(path.join(project, name!), code!)
}

/** The programs of docs/streams.md. The first needs a cluster. The others check themselves. */
export function streamsExamples(): string[] {
  const page = readFileSync(path.join(ROOT, 'docs/streams.md'), 'utf8')
  return Array.from(page.matchAll(/^```js\n(.*?)^```/gms), ([, code]) => code!)
}
