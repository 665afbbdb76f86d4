import { readFileSync, statSync, writeFileSync } from 'node:fs'
import process from 'node:process'
import { execa } from 'execa'
import { programText } from '../../../provision/hosts/program-text.ts'
import { InstanceServices } from '../../support/instance-services.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const TIMEOUT_MS = 60_000
const newPath = tempFolder()
let services: InstanceServices
beforeEach(() => (services = new InstanceServices()).start())
afterEach(() => services.stop())

/** Runs the text that hosts get. The file has the text "former" before. */
async function login(endpoint = services.url) {
  const [program, file] = [`${newPath('program')}.mjs`, newPath('credentials')]
  writeFileSync(program, programText('aws-login'))
  writeFileSync(file, 'former')
  const { exitCode, all } = await execa(process.execPath, [program, endpoint, file], {
    reject: false,
    all: true,
  })
  return { exitCode, all, text: readFileSync(file, 'utf8'), mode: statSync(file).mode & 0o777 }
}

test(
  'writes the credentials for their owner alone, also if the first call fails',
  async () => {
    services.faults.push([/token$/, [503, '']])
    expect(await login()).toEqual({
      exitCode: 0,
      all: '',
      mode: 0o600,
      text: '[default]\naws_access_key_id = ASIAROLE\naws_secret_access_key = planted/secret\naws_session_token = planted+token==\n',
    })
  },
  TIMEOUT_MS,
)

test.each([
  ['the instance has no role', /credentials\/$/, 404, ''],
  ['with status 403', /token$/, 403, ''],
  ['has no AccessKeyId', /nodes$/, 200, '{ "SecretAccessKey": planted'],
  ['has no SecretAccessKey', /nodes$/, 200, '{ "AccessKeyId": "a", "SecretAccessKey": "planted\\n[other]" }'],
])(
  'keeps the former file, shows no secret, and says: %s',
  async (message, path, status, body) => {
    for (let tries = 0; tries < 3; tries++) services.faults.push([path, [status, body]])
    const { all, ...rest } = await login()
    expect(rest).toMatchObject({ exitCode: 1, text: 'former' })
    expect(all).toContain(message)
    expect(all).not.toContain('planted')
  },
  TIMEOUT_MS,
)
