import { execFileSync } from 'node:child_process'
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs'
import process from 'node:process'

import { askFacts, parseFacts } from '../../../provision/commands/facts.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()

test("a host's facts are parsed from what it prints", () => {
  const facts = parseFacts(
    [
      'os ubuntu 22.04',
      'machine aarch64',
      'cores 8',
      'memoryKiB 8131556',
      'diskKiB 204800000 102400000',
      'glibc glibc 2.35',
      'systemd 249',
      'listener 22 612 ssh.service sshd',
      'listener 9092 1021 broker.service node',
      'listener 2379 - - -',
      'name a.example.com 10.0.0.1 10.0.0.2 ',
      'name b.example.com ',
      '',
    ].join('\n'),
  )
  expect(facts).toEqual({
    os: 'ubuntu 22.04',
    machine: 'aarch64',
    architecture: 'arm64',
    cores: 8,
    memoryMiB: 7940,
    diskMiB: 200_000,
    freeDiskMiB: 100_000,
    hasServed: false,
    brokerFolders: [],
    glibc: '2.35',
    systemd: 249,
    listeners: [
      { port: 22, pid: 612, unit: 'ssh.service', process: 'sshd' },
      { port: 9092, pid: 1021, unit: 'broker.service', process: 'node' },
      { port: 2379, pid: undefined, unit: '', process: 'another process' },
    ],
    names: [
      { name: 'a.example.com', addresses: ['10.0.0.1', '10.0.0.2'] },
      { name: 'b.example.com', addresses: [] },
    ],
  })
})

test('a host without glibc and systemd is reported as such', () => {
  const facts = parseFacts('os alpine 3.20\nmachine x86_64\nglibc \n')
  expect(facts).toMatchObject({ glibc: undefined, systemd: undefined, architecture: 'x64' })
})

test('the script that asks for facts runs on this machine', () => {
  const { argv } = askFacts('/no/such/folder/yet', ['localhost', 'nowhere.invalid'])
  const facts = parseFacts(execFileSync(argv[0]!, argv.slice(1), { encoding: 'utf8' }))
  const [known, unknown] = facts.names.toSorted((a, b) => a.name.localeCompare(b.name))
  expect(known?.addresses.join(' ')).toMatch(/127\.0\.0\.1|::1/)
  expect(unknown).toEqual({ name: 'nowhere.invalid', addresses: [] })
  expect(facts.cores).toBeGreaterThan(0)
  expect(facts.memoryMiB).toBeGreaterThan(100)
  expect(facts.freeDiskMiB).toBeGreaterThan(1)
})

test('a port is not reported if its process has already ended', () => {
  const programs = newPath('programs')
  mkdirSync(programs)
  const line = (port: number, pid: number): string =>
    `LISTEN 0 4096 10.0.1.12:${port} 0.0.0.0:* users:(("etcd",pid=${pid},fd=3))`
  // No process has a pid this high.
  writeFileSync(
    `${programs}/ss`,
    `#!/bin/sh\ncat <<END\n${line(2379, 99_999_999)}\n${line(2380, process.pid)}\nEND\n`,
  )
  chmodSync(`${programs}/ss`, 0o755)
  const { argv } = askFacts('/no/such/folder/yet')
  const env = { ...process.env, PATH: `${programs}:${process.env['PATH']}` }
  const { listeners } = parseFacts(execFileSync(argv[0]!, argv.slice(1), { encoding: 'utf8', env }))
  expect(listeners.map(({ port }) => port)).toEqual([2380])
})

test('the folder of an extra broker counts only if it has partitions', () => {
  const logs = newPath('logs')
  for (const folder of [
    'broker.1001/orders-0',
    `broker.2001/orders-1.${'0'.repeat(32)}-delete`,
    'broker.3001',
  ]) {
    mkdirSync(`${logs}/${folder}`, { recursive: true })
    writeFileSync(`${logs}/${folder.split('/')[0]}/meta.properties`, '')
  }
  const { argv } = askFacts(logs)
  const { brokerFolders } = parseFacts(execFileSync(argv[0]!, argv.slice(1), { encoding: 'utf8' }))
  expect(brokerFolders).toEqual(['broker.1001'])
})
