import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'

import { newClusterOf, removeFormatMarks } from '../../../broker/storage/directories/formatting.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { runOurs } from '../harness/in-process.ts'

const ID = '4L6g3nShT-eMCtK--X86sw'
const temp = tempFolder()

function node(): { file: string; logs: string } {
  const [file, logs] = [temp('server.properties'), temp('logs')]
  writeFileSync(file, `broker.id=3\r\nzookeeper.connect=localhost:2181\r\nlog.dirs=${logs} \r\n`)
  return { file, logs }
}

test('format and info take a file for a cluster with ZooKeeper, and print JSON', async () => {
  const { file, logs } = node()
  const formatted = await runOurs(`kafka-storage format -t ${ID} -c ${file} --output json`)
  expect(JSON.parse(formatted.stdout)).toEqual({ clusterId: ID, nodeId: 3, formatted: [logs] })
  expect(JSON.parse((await runOurs(`kafka-storage info -c ${file} --output json`)).stdout)).toMatchObject({
    directories: [logs],
    metadata: { clusterId: ID, nodeId: 3 },
    problems: [],
  })
})

test('a password is neither printed nor stored, and only the owner can read its keys', async () => {
  const { file, logs } = node()
  const { stdout } = await runOurs(
    `kafka-storage format -t ${ID} -c ${file} -S SCRAM-SHA-512=[name=a,password=planted]`,
  )
  expect(stdout + readFileSync(`${logs}/bootstrap.json`, 'utf8')).not.toContain('planted')
  expect(statSync(`${logs}/bootstrap.json`).mode & 0o777).toBe(0o600)
})

test('a formatted directory begins a cluster only once', async () => {
  const { file, logs } = node()
  await runOurs(`kafka-storage format -t ${ID} -c ${file}`)
  expect(newClusterOf([logs], 'a:1')).toEqual({ clusterId: ID, users: [] })
  await removeFormatMarks([logs])
  await runOurs(`kafka-storage format -g -t ${ID} -c ${file}`)
  expect(() => newClusterOf([logs], 'a:1')).toThrow('knows no cluster')
})

test.each([
  ['-t ""', 'is not a cluster id'],
  ['', '--cluster-id/-t is required'],
  [`-t ${ID} -s -N`, "can't be used with"],
  [`-t ${ID} -I 3@host`, 'must be ID@HOST:PORT'],
  [`-t ${ID} -S name=a,password=planted`, 'must have the form'],
  [`-t ${ID} -S SCRAM-SHA-256=[name=a,password=a,planted]`, 'cannot have a comma'],
  [
    `-t ${ID} -S SCRAM-SHA-256=[name=a,salt=N3E=,saltedpassword=YCE=]`,
    'has 2 bytes, but SCRAM-SHA-256 needs 32',
  ],
])('format %s is refused, and writes nothing', async (options, message) => {
  const { file, logs } = node()
  const { code, stderr } = await runOurs(`kafka-storage format -c ${file} ${options}`)
  expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringContaining(message) })
  expect(stderr).not.toContain('planted')
  expect(existsSync(logs)).toBe(false)
})

test('info reports a damaged meta.properties', async () => {
  const { file, logs } = node()
  mkdirSync(logs)
  writeFileSync(`${logs}/meta.properties`, '')
  const { code, stdout } = await runOurs(`kafka-storage info -c ${file}`)
  expect({ code, stdout }).toEqual({ code: 1, stdout: expect.stringContaining('meta.properties is empty') })
})
