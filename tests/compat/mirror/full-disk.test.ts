/** Our broker's disk fills up during a copy: into its reserve, or to the last byte. */
import { randomBytes } from 'node:crypto'
import { mkdirSync } from 'node:fs'

import { Producer } from '../../../client/api.ts'
import { kafkaTools } from '../../setup/kafka-tools.ts'
import { tmpfsDisks } from '../../setup/small-disks.ts'
import { Move, MOVE_TIMEOUT_MS } from '../../support/moving-in.ts'
import { both, describeWith } from '../../support/requires.ts'
import { mountDisk } from '../../support/small-disk.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const MiB = 1024 ** 2
const RECORDS = 100
const newPath = tempFolder()

await describeWith(both(kafkaTools, tmpfsDisks), 'a full disk here', ([tools, { kind }]) => {
  test.each([8, 0])(
    'with %i MiB left, the status names it, and the copy goes on when there is room',
    async (freeMiB) => {
      const folder = newPath('disk')
      mkdirSync(folder)
      await using started = new AsyncDisposableStack()
      const disk = started.adopt(await mountDisk({ kind, folder, sizeMiB: 96 }), (own) => own.unmount())
      const overrides = { 'log.dirs': `${disk.path}/logs`, 'disk.reserve.min.bytes': String(16 * MiB) }
      const move = started.use(await Move.start({ tools }, { target: { brokers: 1, overrides } }))
      const write = async (): Promise<void> => {
        const producer = new Producer(move.there)
        await producer.sendAll(
          Array.from({ length: RECORDS }, () => ({ topic: 'large', value: randomBytes(100_000) })),
        )
        await producer.close()
      }
      await move.create({ name: 'large' })
      await write()
      await move.startMirror()
      await move.copied('large')
      await disk.leaveFree(freeMiB * MiB)
      await write()
      const problem = await move.problem('refused')
      expect(problem.what).toMatch(/disk|space/)
      disk.giveBack()
      await move.copied('large')
      await move.until(
        async () => (await move.command('status')).problems.length === 0,
        'the problem has gone',
      )
      expect(await move.command('verify')).toMatchObject({ problems: [], topics: [{ records: 2 * RECORDS }] })
    },
    MOVE_TIMEOUT_MS,
  )
})
