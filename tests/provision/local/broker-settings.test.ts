import { readFileSync, writeFileSync } from 'node:fs'

import { parseProperties } from '../../../common/properties/properties-file.ts'
import { checkSettings, ensureSettings } from '../../../provision/local/broker-settings.ts'
import { LocalCluster } from '../../../provision/local/local-cluster.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()

test('a local broker gets its id, address and folders, and safe defaults', async () => {
  const cluster = LocalCluster.planned(newPath('settings with a blank'), 19092)
  const broker = cluster.brokers[1]!
  expect(await ensureSettings(cluster, broker)).toBe(true)
  const settings = parseProperties(readFileSync(cluster.files(broker).properties, 'utf8'))
  expect(Object.fromEntries(settings)).toMatchObject({
    'node.id': '2',
    listeners: 'PLAINTEXT://127.0.0.1:19093',
    'log.dirs': cluster.files(broker).logs,
    'quorum.connect': `embedded:${cluster.metadataFile}`,
    'default.replication.factor': '3',
    'min.insync.replicas': '2',
  })
})

test('settings that the operator added are kept', async () => {
  const cluster = LocalCluster.planned(newPath('edited'), 19092)
  const broker = cluster.brokers[0]!
  await ensureSettings(cluster, broker)
  const { properties } = cluster.files(broker)
  writeFileSync(properties, `${readFileSync(properties, 'utf8')}log.retention.hours=1\n`)
  expect(await ensureSettings(cluster, broker)).toBe(false)
  expect(readFileSync(properties, 'utf8')).toContain('log.retention.hours=1')
  writeFileSync(properties, Buffer.from(`\uFEFF${readFileSync(properties, 'utf8')}`, 'utf16le'))
  expect(await checkSettings(cluster, broker)).toBe(true)
})

describe('the listener for other machines', () => {
  const others = { address: '192.168.1.20', advertised: '192.168.1.20', port: 29092 }

  test("is added to a broker's settings without changing the rest of the file", async () => {
    const alone = LocalCluster.planned(newPath('others'), 19092)
    const broker = alone.brokers[1]!
    await ensureSettings(alone, broker)
    const { properties } = alone.files(broker)
    const before = `${readFileSync(properties, 'utf8')}# mine\nlog.retention.hours=1\n`
    writeFileSync(properties, before)
    const cluster = new LocalCluster(alone.folder, alone.brokers, others)
    expect(await checkSettings(cluster, broker)).toBe(false)
    expect(await ensureSettings(cluster, broker)).toBe(true)
    expect(await checkSettings(cluster, broker)).toBe(true)
    const settings = parseProperties(readFileSync(properties, 'utf8'))
    expect(settings.get('listeners')).toBe('PLAINTEXT://127.0.0.1:19093,OTHERS://192.168.1.20:29093')
    expect(settings.get('advertised.listeners')).toBe(settings.get('listeners'))
    expect(await ensureSettings(alone, broker)).toBe(true)
    expect(readFileSync(properties, 'utf8')).toBe(before)
  })

  test('is refused if somebody added a listener by hand, with a hint to --listen', async () => {
    const cluster = LocalCluster.planned(newPath('by hand'), 19092)
    const broker = cluster.brokers[0]!
    await ensureSettings(cluster, broker)
    const { properties } = cluster.files(broker)
    const text = readFileSync(properties, 'utf8').replaceAll(':19092', ':19092,EXTERNAL://0.0.0.0:29092')
    writeFileSync(properties, text)
    await expect(checkSettings(cluster, broker)).rejects.toThrow(/EXTERNAL.*--listen docker/s)
  })
})

test('the settings of another broker are refused, with each line that is wrong', async () => {
  const cluster = LocalCluster.planned(newPath('mixed up'), 19092)
  const [first, second] = cluster.brokers
  await ensureSettings(cluster, first!)
  await ensureSettings(cluster, second!)
  writeFileSync(cluster.files(second!).properties, readFileSync(cluster.files(first!).properties))
  await expect(checkSettings(cluster, second!)).rejects.toThrow(
    /broker2\/server.properties does not fit this cluster:\n {2}node.id=1, should be 2/,
  )
})
