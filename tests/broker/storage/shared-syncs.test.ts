/** Files that ask for a sync together share one, and still learn of their own failures. */
import { closeSync, mkdirSync, openSync, writeSync } from 'node:fs'

import { execa } from 'execa'

import { nodeFiles } from '../../../broker/storage/files.ts'
import { syncShared } from '../../../broker/storage/shared-syncs.ts'
import { ext4Disks } from '../../setup/small-disks.ts'
import { describeWith } from '../../support/requires.ts'
import { type DiskKind, mountDisk } from '../../support/small-disk.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()

async function mounted(stack: AsyncDisposableStack, kind: DiskKind): Promise<string> {
  const folder = newPath(kind)
  mkdirSync(folder)
  return stack.adopt(await mountDisk({ kind, folder, sizeMiB: 8 }), (disk) => disk.unmount()).path
}

const paths = (folder: string, count: number) => Array.from({ length: count }, (_, at) => `${folder}/${at}`)

await describeWith(ext4Disks, 'files that sync at the same moment', () => {
  test.each<[number, DiskKind, number]>([
    [20, 'ext4', 0],
    [2, 'ext4', 2],
    [20, 'tmpfs', 20],
  ])('of %i files on %s, %i sync for themselves', async (count, kind, expected) => {
    await using stack = new AsyncDisposableStack()
    const descriptors = paths(await mounted(stack, kind), count).map((path) =>
      stack.adopt(openSync(path, 'w'), closeSync),
    )
    for (const descriptor of descriptors) writeSync(descriptor, 'a')
    let alone = 0
    await Promise.all(descriptors.map((descriptor) => syncShared(descriptor, async () => void (alone += 1))))
    expect(alone).toBe(expected)
  })

  test.each([false, true])(
    'lost writes fail their syncs. Somebody else has synced before: %s',
    async (isSeen) => {
      await using stack = new AsyncDisposableStack()
      // The volume is larger than the disk that holds it.
      const [image, volume] = [`${await mounted(stack, 'tmpfs')}/image`, newPath('volume')]
      mkdirSync(volume)
      await execa('mkfs.ext4', ['-q', '-O', '^has_journal', image, '64M'])
      await execa('mount', ['--options', 'loop', image, volume])
      stack.defer(async () => void (await execa('umount', [volume])))
      const files = paths(volume, 8).map((path) =>
        stack.adopt(nodeFiles.open(path, { create: true }), (file) => file.close()),
      )
      for (const file of files) file.write([Buffer.alloc(2 * 1024 * 1024, 1)], 0)
      if (isSeen) await execa('sync', ['--file-system', volume], { reject: false })
      const results = await Promise.allSettled(files.map((file) => file.sync()))
      expect(results.filter(({ status }) => status === 'rejected').length).toBeGreaterThanOrEqual(4)
    },
  )

  test('a file may be closed while it waits', async () => {
    await using stack = new AsyncDisposableStack()
    const files = paths(await mounted(stack, 'ext4'), 20).map((path) =>
      nodeFiles.open(path, { create: true }),
    )
    const syncs = files.map((file) => file.sync())
    for (const file of files) file.close()
    await expect(Promise.all(syncs)).resolves.toHaveLength(20)
  })
})
