/** The part of the journey in which machines are replaced and added. */
import { globSync, rmSync } from 'node:fs'
import path from 'node:path'

import { COMPANION_NAMES } from '../../../provision/cluster-file/companions/list.ts'
import { describeJourney } from './journey.ts'

await describeJourney((journey) => {
  const { world, stage, releaseInUse, stopWriting, changeSettings, rollBack } = journey
  let formerRelease: string

  stage('set gives it a longer retention', changeSettings)

  stage('replace-node fills an untouched machine', async () => {
    await world.replaceMachines(3)
    await world.operator.run('replace-node --node 3')
  })

  test("doctor then blames neither the kit's own users nor its connections", async () => {
    const findings = await world.operator.findings()
    const ours = [
      ...COMPANION_NAMES.map((name) => `brokerkit-${name}`),
      ...world.trial.hosts.map(({ address }) => `client at ${address}`),
    ]
    const problems = findings.map(({ problem }) => problem)
    expect(problems.filter((problem) => ours.some((name) => problem.includes(name)))).toEqual([])
  })

  stage(
    'rollback brings back the last release, also on the new machine, and keeps the settings',
    async () => {
      await rollBack()
      formerRelease = await releaseInUse()
      world.operator.edit({ release: path.basename(formerRelease) })
      await world.operator.run('apply')
      expect(await releaseInUse()).toBe(formerRelease)
    },
  )

  stage('restore brings it back on untouched machines, with only the committed files', async () => {
    const { operator } = world
    await stopWriting()
    expect(await operator.json('backup')).toMatchObject({ bucket: { lacks: [] } })
    // cluster.yaml still names the former release. Only today's archive stays, because packing it again takes long.
    const lost = ['.brokerkit/trial', `.brokerkit/releases/*${path.basename(formerRelease)}*`]
    for (const cwd of [operator.folder, operator.kit])
      for (const name of globSync(lost, { cwd })) rmSync(path.join(cwd, name), { recursive: true })
    await world.replaceMachines(1, 2, 3)
    expect(await operator.json('restore --from-bucket --yes')).toMatchObject({ losses: [] })
    expect(await releaseInUse()).not.toBe(formerRelease)
    await operator.run('plan')
  })

  stage('add-node takes in an untouched machine', async () => {
    await world.addMachines(4)
    await world.operator.run('add-node --node 4')
  })
})
