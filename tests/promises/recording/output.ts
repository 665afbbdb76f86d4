/** Where a release stores its data during the recording, and how that data becomes a sample. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { pack } from '../stored/archive.ts'

/** A fixed folder, because some of the stored files contain their own path. */
export const PLACE = '/tmp/brokerkit-sample'
/** The folder of the samples. */
export const OUTPUT = process.argv[2]!

/** Writes PLACE to `name`.tar.br, and what clients saw to `name`.json. */
export function keep(name: string, seen: object): void {
  write(`${name}.json`, { takenAtMs: Date.now(), ...seen })
  pack(PLACE, path.join(OUTPUT, `${name}.tar.br`))
}

export function write(name: string, value: object): void {
  writeFileSync(path.join(OUTPUT, name), `${JSON.stringify(value, undefined, 1)}\n`)
}
