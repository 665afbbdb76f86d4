/**
 * Three small disks fill up, and an operator deletes old files on one node after another, while a producer and a group
 * run. `RELEASE=FOLDER` runs the brokers of another checkout.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { execa } from 'execa'
import { kcat } from '../setup/kcat.ts'
import { tmpfsDisks } from '../setup/small-disks.ts'
import { Ledger } from '../support/ledger.ts'
import { both, describeWith } from '../support/requires.ts'
import { mountDisk, type SmallDisk } from '../support/small-disk.ts'
import { TestCluster } from '../support/start-cluster.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'

const TOPIC = 'events'
const IDS = [1, 2, 3]
const MiB = 1024 ** 2
const WAIT_MS = 60_000
const newPath = tempFolder()

await describeWith(both(tmpfsDisks, kcat), 'three full disks', () => {
  test('writes go on from the first freed node, and only the records of removed files are lost', async () => {
    const disks: SmallDisk[] = []
    const logsOf = (id: number): string => path.join(disks[id - 1]!.path, 'logs')
    const cluster = new TestCluster({
      overrides: {
        'min.insync.replicas': '2',
        'disk.reserve.percent': '0',
        'disk.reserve.min.bytes': String(16 * MiB),
        'log.segment.bytes': String(MiB),
        'offsets.topic.num.partitions': '1',
      },
      overridesOf: (id) => ({ 'log.dirs': logsOf(id) }),
      releaseOf: () => process.env['RELEASE'],
    })
    for (const id of IDS) {
      const folder = newPath(`broker-${id}`)
      mkdirSync(folder)
      disks.push(await mountDisk({ kind: 'tmpfs', folder, sizeMiB: 64 }))
    }
    await Promise.all(IDS.map((id) => cluster.start(id)))
    const client = new WireClient(cluster.bootstrap)
    await client.waitForBrokers(cluster.bootstrap)
    await client.createTopic(TOPIC, { assignment: [IDS] })
    await client.waitForIsr(TOPIC, 3)
    const ledger = await Ledger.open(cluster.bootstrap, TOPIC)
    const reading = ['-b', cluster.bootstrap.join(), '-q', '-u', '-f', '%o\n']
    const group = execa('kcat', [...reading, '-E', '-X', 'auto.offset.reset=earliest', '-G', 'g', TOPIC], {
      reject: false,
    })
    let consumed = ''
    group.stdout.on('data', (text) => (consumed += text))
    const offsetsIn = (text: string): number[] => [...new Set(text.split('\n').filter(Boolean).map(Number))]
    const losses = () =>
      IDS.flatMap((id) => cluster.broker(id).logs.filter((line) => JSON.stringify(line).includes('"lost"')))
    try {
      const large = ['x'.repeat(MiB / 4)]
      const oldRecords = 160
      for (let count = 0; count < oldRecords; count++) await client.write(TOPIC, 0, large)
      const old = newPath('old')
      writeFileSync(old, '')
      const isFull = async (): Promise<boolean> =>
        (await client.produce(TOPIC, 0, large)) === 'KAFKA_STORAGE_ERROR' && disks[0]!.usableBytes < 17 * MiB
      await waitUntil(isFull, 'the disks are full', WAIT_MS)
      await waitUntil(() => offsetsIn(consumed).length > oldRecords, 'the group has the old records', WAIT_MS)
      ledger.startWriting()
      for (const id of IDS) {
        expect(losses()).toEqual([])
        await cluster.shutdown(id)
        await execa('find', [logsOf(id), '-type', 'f', '-not', '-newer', old, '-delete'])
        await cluster.start(id)
        await client.waitForIsr(TOPIC, 3)
        const before = ledger.acknowledged.length
        await waitUntil(
          () => ledger.acknowledged.length > before + 1000,
          `writes go on after node ${id}`,
          WAIT_MS,
        )
      }
      await ledger.stopWriting()
      const { stdout } = await execa(
        'kcat',
        [...reading, '-C', '-e', '-t', TOPIC, '-o', 'beginning', '-X', 'auto.offset.reset=earliest'],
        { timeout: WAIT_MS },
      )
      const left = offsetsIn(stdout)
      const end = left.at(-1)! + 1
      expect(left[0]).toBeLessThanOrEqual(oldRecords)
      expect(left).toHaveLength(end - left[0]!)
      expect(end).toBeGreaterThan(oldRecords + ledger.acknowledged.length)
      await waitUntil(() => offsetsIn(consumed).length === end, 'the group has every record', WAIT_MS)
      expect(ledger.failures).toEqual([])
      for (const disk of disks) expect(disk.usableBytes).toBeGreaterThan(48 * MiB)
      expect(losses()).toMatchObject([{ level: 'error', topic: TOPIC, offset: 0, endOffset: left[0] }])
    } finally {
      group.kill('SIGKILL')
      await client.close()
      await cluster.stop()
      for (const disk of disks) await disk.unmount()
      await ledger.close()
    }
  }, 300_000)
})
