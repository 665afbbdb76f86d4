import { createHash } from 'node:crypto'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, globSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'

import { writeArchive } from '../../../provision/release/archive.ts'
import { importedPackages, neededPackages, type Lock } from '../../../provision/release/packages.ts'
import { checkMachine, etcdBinary, fetchPackage } from '../../../provision/release/sources.ts'
import { buildRelease, type BuiltRelease } from '../../../provision/release/release.ts'
import { unitTemplate } from '../../../provision/release/unit-templates.ts'
import { fakeProgram, smallCheckout, type SmallCheckout } from '../../support/small-checkout.ts'

let folder: string
let checkout: SmallCheckout

beforeEach(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'brokerkit-release-'))
  checkout = smallCheckout(folder)
})

afterEach(() => {
  rmSync(folder, { recursive: true, force: true })
})

function build(cache = 'cache', etcd = { file: checkout.etcd }): Promise<BuiltRelease> {
  const { root } = checkout
  return buildRelease({ root, architecture: 'x64', etcd, cache: path.join(folder, cache), report: () => {} })
}

function contents({ file }: BuiltRelease): string[] {
  return execFileSync('tar', ['-tzf', file], { encoding: 'utf8' }).trim().split('\n')
}

test('a release has only the broker, the tools, the host programs, their imports, Node.js and etcd', async () => {
  expect(contents(await build())).toEqual([
    'LICENSE',
    'RELEASE',
    'SHA256SUMS',
    'THIRD-PARTY-NOTICES.txt',
    'bin/etcd',
    'bin/kafka-topics',
    'bin/kafka-topics.sh',
    'bin/node',
    'broker/main.ts',
    'broker/part.ts',
    'cli/kafka/kafka-topics.ts',
    'cli/main.ts',
    'client/cluster.ts',
    'connect/child.ts',
    'console/main.ts',
    'features.json',
    'lib/console/page.css',
    'lib/console/page.js',
    'mirror/main.ts',
    'node_modules/fast-linux-x64/package.json',
    'node_modules/fast/LICENSE',
    'node_modules/fast/index.js',
    'node_modules/fast/package.json',
    'package.json',
    'packaging/brokerkit.cjs',
    'packaging/launch.sh',
    'provision/on-host/anonymous-rights.ts',
    'provision/on-host/ask-bucket.ts',
    'provision/on-host/ask-mirror.ts',
    'provision/on-host/ask-registry.ts',
    'provision/on-host/ask-worker.ts',
    'provision/on-host/broker-admin.ts',
    'provision/on-host/bucket-metrics.ts',
    'provision/on-host/defragment.ts',
    'provision/on-host/load-metadata.ts',
    'provision/on-host/oauth-keys.ts',
    'provision/on-host/plan-program.ts',
    'provision/on-host/probe.ts',
    'provision/on-host/quorum-members.ts',
    'provision/on-host/quorum-view.ts',
    'provision/on-host/read-node.ts',
    'provision/on-host/restore-job.ts',
    'provision/on-host/shared.ts',
    'provision/on-host/symptoms.ts',
    'provision/on-host/take-backup.ts',
    'provision/watch/host-check-main.ts',
    'schemas/main.ts',
    'systemd/broker.service',
    'systemd/quorum.service',
    'tools/broker-admin.ts',
    'tools/probe.ts',
  ])
})

test('a release states its version, and has the licences of all that it ships', async () => {
  const { file } = await build()
  const read = (name: string): string => execFileSync('tar', ['-xzOf', file, name], { encoding: 'utf8' })
  expect(JSON.parse(read('package.json'))).toMatchObject({ version: '1.2.3' })
  expect(read('LICENSE')).toBe('the licence of brokerkit\n')
  const notices = read('THIRD-PARTY-NOTICES.txt')
  for (const part of ['Node', 'etcd', 'Preact']) expect(notices).toContain(`the licence of ${part}`)
  expect(notices).toMatch(/^pkg:npm\/fast@1.0.0\n=+\n\nfree$/m)
  expect(notices).not.toContain('cdktf')
})

test('the checksums of a release match its files, and its programs are executable', async () => {
  const release = await build()
  const unpacked = path.join(folder, 'unpacked')
  execFileSync('sh', [
    '-c',
    'mkdir "$2"; tar -xzf "$1" -C "$2"; cd "$2"; sha256sum --check --quiet SHA256SUMS',
    'sh',
    release.file,
    unpacked,
  ])
  expect(
    execFileSync('find', [unpacked, '-perm', '-u+x', '-type', 'f', '-printf', '%P\n'], { encoding: 'utf8' })
      .trim()
      .split('\n')
      .toSorted(),
  ).toEqual(['bin/etcd', 'bin/kafka-topics', 'bin/kafka-topics.sh', 'bin/node'])
  expect(JSON.parse(readFileSync(path.join(unpacked, 'RELEASE'), 'utf8'))).toMatchObject({ id: release.id })
})

test('the same inputs give the same archive, byte for byte', async () => {
  const first = await build('one')
  utimesSync(path.join(checkout.root, 'broker/main.ts'), new Date(1e12), new Date(1e12))
  const second = await build('two')
  expect(second).toMatchObject({ id: first.id, sha256: first.sha256, cached: false })
})

test('a release is built once, and again when any of its files changes', async () => {
  const first = await build()
  expect(await build()).toEqual({ ...first, cached: true })
  checkout.write('broker/part.ts', 'export const part = 2\n')
  const second = await build()
  expect(second.cached).toBe(false)
  expect(second.id).not.toBe(first.id)
  expect(second.etcdSha256).toBe(first.etcdSha256)
})

test("a reworded comment in a unit changes neither the release nor the unit's text", async () => {
  const unit = path.join(checkout.root, 'systemd/quorum.service')
  const texts = []
  for (const comment of ['# One wording.\n', '# Another wording,\n# in two lines.\n']) {
    writeFileSync(unit, `${comment}[Unit]\n${comment}Description=etcd\n`)
    texts.push([(await build()).id, unitTemplate('quorum.service', checkout.root)])
  }
  expect(texts[0]).toEqual([expect.any(String), '[Unit]\nDescription=etcd\n'])
  expect(texts[1]).toEqual(texts[0])
})

test('git ignores the cache', async () => {
  await build()
  expect(readFileSync(path.join(folder, 'cache/.gitignore'), 'utf8')).toBe('*\n')
})

test('the cache keeps the last three releases', async () => {
  for (let i = 0; i < 5; i++) {
    checkout.write('broker/part.ts', `export const part = ${i}\n`)
    await build()
  }
  expect(readdirSync(path.join(folder, 'cache/releases'))).toHaveLength(3)
})

test('a program for another architecture is refused', async () => {
  checkout.write('etcd', fakeProgram('arm64', 'etcd'))
  await expect(build()).rejects.toThrow(/etcd is not a Linux program for x64, which the hosts need/)
  await expect(checkMachine('/no/such/etcd', 'x64')).rejects.toThrow('/no/such/etcd cannot be read')
})

test('an installed package with another version than in package-lock.json is refused', async () => {
  checkout.write('node_modules/fast/package.json', JSON.stringify({ version: '2.0.0' }))
  await expect(build()).rejects.toThrow(
    'node_modules/fast is version 2.0.0, but package-lock.json says 1.0.0: run npm ci --omit=dev',
  )
})

test('the broker needs its native CRC32C package, but no CDKTF, SSH or compiler', () => {
  const root = path.resolve(import.meta.dirname, '../../..')
  const sources = globSync('{broker,common}/**/*.ts', { cwd: root })
  const imported = sources.flatMap((name) => importedPackages(readFileSync(path.join(root, name), 'utf8')))
  const lock = JSON.parse(readFileSync(path.join(root, 'package-lock.json'), 'utf8')) as Lock
  const names = neededPackages(lock, imported, 'arm64').map(({ name }) => name)
  expect(names).toEqual(expect.arrayContaining(['@node-rs/crc32', '@node-rs/crc32-linux-arm64-gnu', 'pino']))
  expect(names.filter((name) => /cdktf|ssh2|typescript|jest|x64|musl|darwin/.test(name))).toEqual([])
})

describe('etcd from its official release', () => {
  const downloads = (content: Buffer | Error): Parameters<typeof etcdBinary>[2] => ({
    cache: path.join(folder, 'cache'),
    report: () => {},
    fetch: () =>
      content instanceof Error
        ? Promise.reject(content)
        : Promise.resolve(new Response(new Uint8Array(content))),
  })

  async function officialArchive(): Promise<{ bytes: Buffer; sha256: string }> {
    const file = path.join(folder, 'etcd.tar.gz')
    await writeArchive(file, [
      { path: 'etcd-v3.6.0-linux-amd64/etcd', mode: 0o755, content: fakeProgram('x64', 'official') },
      { path: 'etcd-v3.6.0-linux-amd64/README.md', mode: 0o644, content: Buffer.from('read me') },
    ])
    const bytes = readFileSync(file)
    return { bytes, sha256: createHash('sha256').update(bytes).digest('hex') }
  }

  test('is unpacked and cached if its SHA-256 is right', async () => {
    const { bytes, sha256 } = await officialArchive()
    const source = { version: '3.6.0', sha256: { x64: sha256 } }
    const binary = await etcdBinary(source, 'x64', downloads(bytes))
    expect(readFileSync(binary)).toEqual(fakeProgram('x64', 'official'))
    expect(await etcdBinary(source, 'x64', downloads(new Error('not asked again')))).toBe(binary)
  })

  test('is refused and not cached if its SHA-256 is wrong', async () => {
    const { bytes } = await officialArchive()
    const source = { version: '3.6.0', sha256: { x64: '0'.repeat(64) } }
    await expect(etcdBinary(source, 'x64', downloads(bytes))).rejects.toThrow(
      /has the SHA-256 [0-9a-f]{64}, but cluster.yaml says 0000/,
    )
    expect(readdirSync(path.join(folder, 'cache/etcd'))).toEqual([])
  })

  test('is refused with the reason if the checksum or the internet is missing', async () => {
    const source = { version: '3.6.0', sha256: {} }
    await expect(etcdBinary(source, 'arm64', downloads(Buffer.alloc(0)))).rejects.toThrow(
      /quorum.etcd.sha256.arm64 is missing: the SHA-256 of etcd-v3.6.0-linux-arm64.tar.gz/,
    )
    const offline = downloads(new Error('getaddrinfo ENOTFOUND github.com'))
    await expect(etcdBinary({ version: '3.6.0', sha256: { x64: 'a' } }, 'x64', offline)).rejects.toThrow(
      /cannot be fetched: getaddrinfo ENOTFOUND github.com. Without internet, name a binary in cluster.yaml: quorum.etcd.file/,
    )
  })
})

describe('a package for another architecture', () => {
  let registry: Server
  let tarball: Buffer
  const cache = (): string => path.join(folder, 'cache')
  const fetchFast = (integrity: string): Promise<string> =>
    fetchPackage(
      { place: 'node_modules/fast', name: 'fast', version: '1.0.0', integrity },
      { cache: cache(), report: () => {}, fetch },
    )

  beforeEach(async () => {
    const file = path.join(folder, 'fast.tgz')
    const manifest = Buffer.from(JSON.stringify({ name: 'fast', version: '1.0.0' }))
    await writeArchive(file, [{ path: 'package/package.json', mode: 0o644, content: manifest }])
    tarball = readFileSync(file)
    registry = createServer((request, response) => {
      const url = `http://${request.headers.host}`
      const versions = { '1.0.0': { name: 'fast', version: '1.0.0', dist: { tarball: `${url}/fast.tgz` } } }
      if (request.url === '/fast.tgz') response.end(tarball)
      else response.end(JSON.stringify({ name: 'fast', 'dist-tags': { latest: '1.0.0' }, versions }))
    })
    await new Promise<void>((resolve) => registry.listen(0, '127.0.0.1', resolve))
    const { port } = registry.address() as AddressInfo
    process.env['npm_config_registry'] = `http://127.0.0.1:${port}/`
    process.env['npm_config_cache'] = path.join(folder, 'npm')
    process.env['npm_config_fetch_retries'] = '0'
  })

  afterEach(() => {
    for (const name of ['registry', 'cache', 'fetch_retries']) delete process.env[`npm_config_${name}`]
    registry.close()
  })

  test('is fetched from the registry if it matches package-lock.json, and then cached', async () => {
    const integrity = `sha512-${createHash('sha512').update(tarball).digest('base64')}`
    const fetched = await fetchFast(integrity)
    expect(readdirSync(fetched)).toEqual(['package.json'])
    registry.close()
    expect(await fetchFast(integrity)).toBe(fetched)
  }, 120_000)

  test('is refused and not cached if it does not match package-lock.json', async () => {
    await expect(fetchFast('sha512-another')).rejects.toThrow(
      /the registry's file is not the one in package-lock.json/,
    )
    expect(readdirSync(path.join(cache(), 'packages'))).toEqual([])
  }, 120_000)

  test('leaves nothing in the cache if it cannot be fetched', async () => {
    process.env['npm_config_registry'] = 'http://127.0.0.1:9'
    await expect(fetchFast('sha512-x')).rejects.toThrow(/npm pack fast@1.0.0 failed/)
    expect(readdirSync(path.join(cache(), 'packages'))).toEqual([])
  }, 120_000)
})

test('an etcd before 3.4 is refused before any download', async () => {
  const etcd = { version: '3.3.27', sha256: {} }
  await expect(
    buildRelease({ root: checkout.root, architecture: 'x64', etcd, cache: folder, report: () => {} }),
  ).rejects.toThrow('is etcd 3.3.27, but the brokers need 3.4 or later')
})
