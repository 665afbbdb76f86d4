/** A service that only its description knows runs with a secure cluster on this machine. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import path from 'node:path'
import process from 'node:process'

import { freePorts } from '../../support/free-ports.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { kitWithToy } from '../../support/toy-service.ts'
import { useLocalCluster } from '../../support/use-local-cluster.ts'

const { folder, run, attempt } = useLocalCluster(() => kit)
const kit = kitWithToy(tempFolder()('kit'))

test('it starts with its login, is reported when it dies, and ends with the cluster', async () => {
  const port = await freePorts(1)
  const health = (): Promise<unknown> =>
    fetch(`http://127.0.0.1:${port}/health`).then(
      ({ status }) => status,
      () => 'down',
    )
  mkdirSync(folder)
  writeFileSync(path.join(folder, 'services.yaml'), `toy: { port: ${port} }\n`)
  await run('--secure')
  expect(await health()).toBe(200)
  expect(JSON.parse(await run('--json'))).toMatchObject({ changes: [], remarks: [] })

  const own = path.join(folder, 'brokerkit-toy')
  process.kill(
    (JSON.parse(readFileSync(path.join(own, 'toy.pid'), 'utf8')) as { pid: number }).pid,
    'SIGKILL',
  )
  expect(await attempt('status')).toMatchObject({
    exitCode: 3,
    stdout: expect.stringContaining('toy is not ready'),
  })
  expect(JSON.parse((await attempt('plan --json')).stdout)).toMatchObject({ changes: ['start the toy'] })
  const other = createServer((_, response) => response.end()).listen(port, '127.0.0.1')
  const beside = await attempt('apply').finally(() => other.close())
  expect(beside).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining(`port ${port} of its toy is taken`),
  })
  await run('apply')
  expect(readFileSync(path.join(own, 'state/starts'), 'utf8')).toBe('xx')

  await run('destroy --yes')
  expect([await health(), existsSync(own)]).toEqual(['down', false])
}, 300_000)
