/** Change capture goes on from the offsets of an earlier release. */
import { readFileSync } from 'node:fs'
import path from 'node:path'

import type { Position } from '../../connect/plugin/data.ts'
import { Task } from '../connect/connectors/postgres/task.ts'
import { postgres } from '../setup/postgres.ts'
import { describeWith } from '../support/requires.ts'
import { withDatabase } from './stored/capture.ts'
import { FOLDER, releasesWith } from './stored/samples.ts'

await describeWith(postgres, 'change capture', (programs) => {
  test.each(releasesWith('capture'))(
    'completes a snapshot of release %s, and finds its tables unchanged',
    (release) =>
      withDatabase(programs, async (properties, server) => {
        const text = readFileSync(path.join(FOLDER, release, 'capture.json'), 'utf8')
        const sample = JSON.parse(text) as { events: string[]; positions: Position[] }
        // This task makes the slot. Its place in the WAL replaces that of the recorded server, which it must not precede.
        await server.query('SELECT pg_switch_wal()')
        const maker = await new Task(properties).streaming()
        await maker.stop()
        const place = Object.entries(maker.position!.offset).filter(([key]) => /^(lsn|last_commit)/.test(key))
        const positions = sample.positions.map(({ partition, offset }) => ({
          partition,
          offset: 'table' in partition ? offset : { ...offset, ...Object.fromEntries(place) },
        }))
        // Most connectors have their publication from a default of their release.
        const { 'publication.autocreate.mode': _, ...withoutMode } = properties
        const task = new Task(withoutMode, positions)
        try {
          await task.streaming()
          await server.query('INSERT INTO a VALUES (2)')
          await task.until(() => task.events.includes('c 2,a'))
        } finally {
          await task.stop()
        }
        expect(sample.events.length).toBeLessThan(maker.events.length)
        expect([...sample.events, ...task.events]).toEqual([...maker.events, 'c 2,a'])
      }),
    120_000,
  )
})
