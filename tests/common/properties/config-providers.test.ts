import { mkdirSync, writeFileSync } from 'node:fs'
import { BROKER_KEYS } from '../../../broker/config/broker-keys.ts'
import { type Config, loadConfig } from '../../../broker/config/config.ts'
import { type Resolvable, resolveReferences } from '../../../common/properties/config-providers.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()
const CLASSES = 'org.apache.kafka.common.config.provider'
const PROVIDERS = {
  'config.providers': 'env, file,dir,vault',
  'config.providers.env.class': `${CLASSES}.EnvVarConfigProvider`,
  'config.providers.env.param.allowlist.pattern': 'KAFKA_.*',
  'config.providers.file.class': `${CLASSES}.FileConfigProvider`,
  'config.providers.dir.class': `${CLASSES}.DirectoryConfigProvider`,
  'config.providers.vault.class': 'com.example.Vault',
}

function load(settings: Record<string, string>): Config {
  const environment = { KAFKA_DATA: '/data', HOME: '/root' }
  return loadConfig({ 'node.id': '1', 'quorum.connect': 'a:2379', ...settings }, { environment })
}

test('resolves references to environment variables, files and folders', () => {
  const folder = newPath('secrets')
  mkdirSync(folder)
  writeFileSync(`${folder}/rack`, 'a\n')
  writeFileSync(`${folder}/more.properties`, 'partitions=7\n')
  const config = load({
    ...PROVIDERS,
    'log.dirs': '${env:KAFKA_DATA}/one,${env:KAFKA_DATA}/two',
    'broker.rack': `\${dir:${folder}:rack}`,
    'num.partitions': `\${file:${folder}/more.properties:partitions}`,
    'ssl.key.password': '${vault:secret}',
  })
  expect(config.logDirs).toEqual(['/data/one', '/data/two'])
  expect(config.get('broker.rack')).toBe('a')
  expect(config.get('num.partitions')).toBe(7)
  expect(config.warnings).toEqual([expect.stringContaining('ssl.key.password: config.providers')])
})

test.each([
  ['${env:KAFKA_LOGS}', 'log.dirs=${env:KAFKA_LOGS}: env has no KAFKA_LOGS'],
  ['${env:HOME}', 'env has no HOME'],
  ['${vault:a:b}', 'config.providers.vault.class=com.example.Vault is not one of EnvVarConfigProvider'],
  ['${other:a}', 'config.providers does not name other'],
  ['${file:/nowhere/x:a}', 'ENOENT'],
])('refuses log.dirs=%s', (value, message) => {
  expect(() => load({ ...PROVIDERS, 'log.dirs': value })).toThrow(message)
})

test('refuses to read files outside allowed.paths', () => {
  const settings = { ...PROVIDERS, 'config.providers.file.param.allowed.paths': '/a,/b' }
  expect(() => load({ ...settings, 'broker.rack': '${file:/a/../c:x}' })).toThrow('is not in allowed.paths')
})

test('no message quotes a password that looks like a reference', () => {
  const keys = Object.entries(BROKER_KEYS).flatMap(([key, { type }]) => (type === 'password' ? [key] : []))
  const given = new Map<string, Resolvable>(keys.map((key) => [key, { value: '${hush:hush}' }]))
  resolveReferences(given, {})
  expect([...new Set(given.values().map(({ problem }) => problem))]).toEqual([
    expect.stringMatching(/^config.providers does not name the provider in its (?!.*hush)/),
  ])
})

test('the advice for a password that looks like a reference works', () => {
  const password = 'a${b:c}d'
  const [advice] = load({ 'ssl.key.password': password }).warnings
  const lines = [
    'node.id=1',
    'quorum.connect=a:1',
    'ssl.key.password=${env:VARIABLE}',
    ...advice!.match(/config\S+=\S+/g)!,
  ]
  expect(loadConfig(lines.join('\n'), { environment: { VARIABLE: password } }).get('ssl.key.password')).toBe(
    password,
  )
})
