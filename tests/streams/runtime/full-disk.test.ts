import { mkdirSync } from 'node:fs'

import { tmpfsDisks } from '../../setup/small-disks.ts'
import { describeWith } from '../../support/requires.ts'
import { mountDisk } from '../../support/small-disk.ts'
import { Scene } from './scene.ts'

const scene = new Scene()

await describeWith(tmpfsDisks, 'a full state folder', () => {
  test('ends the application with the name of the store, and loses no count', async () => {
    mkdirSync(scene.stateDir)
    const disk = await mountDisk({ kind: 'tmpfs', folder: scene.stateDir, sizeMiB: 8 })
    try {
      const config = { 'state.dir': disk.path, 'statestore.cache.max.bytes': 100_000 }
      const tally = await scene.tally(1)
      await tally.writeRandom(3000, 10_000)
      await disk.leaveFree(65_536)
      expect(await scene.failureOf(config)).toMatch(
        /^Store counts of task 1_0 cannot be kept in .*1_0.sqlite: The disk is full/,
      )
      disk.giveBack()
      const streams = await scene.start(config)
      await tally.counted()
      await streams.close()
      expect(tally.latest).toEqual(tally.written)
    } finally {
      await disk.unmount()
    }
  })
})
