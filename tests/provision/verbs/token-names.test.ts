/** A secure cluster on this machine that takes both certificates and OAuth tokens without a prefix. */
import { appendFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'

import type { Credentials } from '../../../provision/users/manage.ts'
import { runOurs } from '../../cli/harness/in-process.ts'
import { AUDIENCE, identityProvider, ISSUER } from '../../support/identity-provider.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { TestClient } from '../../support/test-client.ts'
import { useLocalCluster } from '../../support/use-local-cluster.ts'
import { waitUntil } from '../../support/wait-until.ts'

const newPath = tempFolder()
const { folder, usersFile, run } = useLocalCluster()
const provider = identityProvider()

test('a token cannot name a user with a certificate, unless the name is shared', async () => {
  const keys = newPath('keys.json')
  writeFileSync(keys, JSON.stringify(provider.jwks))
  const { firstUser } = JSON.parse(await run('--secure --json')) as { firstUser: Credentials }
  await run('stop')
  const oauth = [{ issuer: ISSUER, audience: AUDIENCE, jwksUrl: pathToFileURL(keys).href, prefix: '' }]
  appendFileSync(usersFile, `oauth: ${JSON.stringify(oauth)}\n`)
  await run('apply')
  const robot = JSON.parse(await run('add-user robot --login oauth --read a --json')) as Credentials
  const logIn = (sub: string) =>
    TestClient.secure(robot.bootstrap[0]!, {
      tls: { ca: robot.authority! },
      login: { mechanism: 'OAUTHBEARER', token: provider.token({ sub }) },
    }).then(
      (client) => client.close() ?? 'admitted',
      ({ text }) => text,
    )
  for (const name of ['sensor', 'meter']) await run(`add-user ${name} --login certificate --write a`)
  expect(await logIn('robot')).toBe('admitted')
  expect(await logIn('sensor')).toMatch(/sensor logs in by certificate.* sasl.oauthbearer.shared.users$/)

  const file = newPath('admin.properties')
  writeFileSync(file, firstUser.snippet)
  const asAdmin = `--bootstrap-server ${robot.bootstrap[0]} --command-config ${file}`
  await runOurs(`kafka-acls --add --deny-principal OAuth:robot --cluster ${asAdmin}`)
  await waitUntil(async () => /by certificate/.test(await logIn('robot')), 'the name is reserved')

  await run('remove-user meter')
  await run('add-user meter --login oauth --write a')
  expect(await logIn('meter')).toBe('admitted')

  await run('stop')
  for (const id of [1, 2, 3])
    appendFileSync(
      path.join(folder, `broker${id}/server.properties`),
      'sasl.oauthbearer.shared.users=sensor\n',
    )
  await run('apply')
  expect(await logIn('sensor')).toBe('admitted')
}, 300_000)
