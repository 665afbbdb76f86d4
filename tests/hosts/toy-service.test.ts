/** A service that only its description knows lives through the verbs on three secure hosts. The tests build on each other. */
import { readFileSync, writeFileSync } from 'node:fs'
import process from 'node:process'

import { execa } from 'execa'

import { SECURE } from '../support/provisioned-hosts.ts'
import { describeWith } from '../support/requires.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { kitWithToy } from '../support/toy-service.ts'
import { hostsWithEtcd, useHosts } from '../support/use-hosts.ts'

const newPath = tempFolder()

await describeWith(hostsWithEtcd, 'a new service', (needed) => {
  const used = useHosts(needed, { bare: true, secure: true })
  let kit: string

  /** Today's kit does not know the key `toy`, so it is added to the file that the trial writes. */
  async function run(line: string, exitCodes = [0]): Promise<string> {
    const words = used.trial.commandLineOf(kit, ...line.split(' '))
    const file = words[words.indexOf('--cluster') + 1]!
    writeFileSync(file, readFileSync(file, 'utf8').replace('{', '{"toy":{},'))
    const { exitCode, all } = await execa(process.execPath, words, { reject: false, all: true })
    if (!exitCodes.includes(exitCode!)) throw new Error(`${line} exited with ${exitCode}:\n${all}`)
    return all
  }
  const readiness = async (): Promise<string | undefined> =>
    /^toy +(.*)/m.exec(await run('status', [0, 3]))?.[1]

  test('apply gives it unit, user, certificate, memory, log and a row in status', async () => {
    const { trial } = used
    trial.keys = { ...SECURE, broker: { processes: 1 } }
    await trial.provision()
    kit = kitWithToy(newPath('kit'))
    expect(await run('apply')).toContain('set the password of brokerkit-toy')
    expect(await readiness()).toBe('3 of 3 ready')
    expect(await trial.property(1, 'toy', 'MemoryMax')).toBe(String(256 * 2 ** 20))
    expect(await trial.onHost(1, 'cd /etc/brokerkit-toy; stat -c "%n %U %a" toy.*')).toBe(
      'toy.json root 600\ntoy.pem root 600',
    )
    expect(await run('logs --unit toy --no-follow')).toMatch(/node 3 toy .*the toy listens/)
    await run('plan')
  })

  test('doctor names it when it is down, and its command brings it back', async () => {
    await used.trial.onHost(2, 'systemctl stop toy')
    expect(await run('doctor', [3])).toMatch(
      /toy.service on node 2 is not ready.*restart --unit toy --node 2/s,
    )
    await run('restart --unit toy --node 2')
    expect(await readiness()).toBe('3 of 3 ready')
  })

  test('a replaced node gets it', async () => {
    await used.trial.machines.replace(used.trial.host(3))
    await run('replace-node --node 3')
    expect(await readiness()).toBe('3 of 3 ready')
  })

  test('destroy removes it, and its state only with the data', async () => {
    const left =
      'find /etc /var/lib -name brokerkit-toy -o -name toy.service; grep -c brokerkit-toy /etc/passwd'
    await run('destroy --cluster-name trial')
    expect(await used.trial.onHost(1, left)).toBe('/var/lib/brokerkit-toy\n1')
    await run('destroy --cluster-name trial --delete-data')
    expect(await used.trial.onHost(1, left)).toBe('0')
  })
})
