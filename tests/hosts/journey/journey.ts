/**
 * The life of one cluster with everything on (features.ts), while a producer counts. The last release provisions it, and today's kit
 * upgrades it. Each suite of this folder adds its own stages. After each stage every feature must work, and the topic must have each
 * acknowledged record once.
 */
import { jest } from '@jest/globals'

import { RESOURCE_TYPES } from '../../../client/admin/configs.ts'
import { DescribeConfigs } from '../../../common/protocol/apis/describe-configs.ts'
import { Produce } from '../../../common/protocol/apis/produce.ts'
import { ownVersion } from '../../../common/runtime/version.ts'
import type { UpgradeNotes } from '../../../provision/apply/upgrade-notes.ts'
import { HOME } from '../../../provision/commands/host-layout.ts'
import { seaweedfs } from '../../setup/seaweedfs.ts'
import { FORMER_RELEASE, unpackFormerRelease } from '../../support/former-release.ts'
import { Ledger, type Login } from '../../support/ledger.ts'
import { expectTargetsUntouched, plantLinks } from '../../support/planted-links.ts'
import { batchOfTexts } from '../../support/records.ts'
import { both, describeWith } from '../../support/requires.ts'
import type { HostsOptions } from '../../support/systemd-hosts.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { clientOf, hostsWithEtcd, TOPIC } from '../../support/use-hosts.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { type Clients, type Feature, FEATURES, PATIENCE_MS, turnOn } from './features.ts'
import { World } from './world.ts'

const DAY_MS = 86_400_000
const PAUSE_MS = 250
const OLD_RECORDS = Array.from({ length: 100 }, (_, index) => `old ${index}`)

export interface Journey {
  readonly world: World
  /** Declares a test. Stages build on each other, so the first failure ends the journey. */
  readonly stage: (title: string, work: () => Promise<void>) => void
  readonly onAll: (command: string) => Promise<string[]>
  readonly releaseInUse: () => Promise<string>
  readonly waitUntilWell: () => Promise<void>
  readonly stopWriting: () => Promise<unknown>
  /** Sets a longer retention and synced acknowledgements. Each later stage must keep them. */
  readonly changeSettings: () => Promise<void>
  readonly rollBack: () => Promise<void>
}

/** `more`: the features that only this part of the journey has. */
export async function describeJourney(
  addStages: (journey: Journey) => void,
  more: readonly Feature[] = [],
  options: HostsOptions = {},
): Promise<void> {
  const version = FORMER_RELEASE
  const features = [...Object.values(FEATURES), ...more]
  const newPath = tempFolder()
  jest.setTimeout(1_800_000)

  await describeWith(both(hostsWithEtcd, seaweedfs), 'a cluster with everything on', ([needed, store]) => {
    const world = new World()
    let clients: Clients
    let logins: Record<'admin' | 'shop', Login>
    let ledger: Ledger
    let formerRelease: string
    let hasOldRecords = false
    let isBroken = false

    beforeAll(() => world.start(...needed, store, newPath('world'), options))
    afterAll(async () => {
      await Promise.allSettled([ledger?.close(), clients?.admin.close(), clients?.shop.close()])
      await world.stop()
    })

    const onAll = (text: string): Promise<string[]> =>
      Promise.all(world.trial.nodes.map((id) => world.trial.onHost(id, text)))

    /** These clients do not try again, so they must not keep connections to machines that are gone. */
    async function connectAnew(): Promise<void> {
      await Promise.all([clients?.admin.close(), clients?.shop.close()])
      const { bootstrap } = world.trial
      clients = {
        login: logins.admin,
        admin: clientOf(bootstrap, logins.admin),
        shop: clientOf(bootstrap, logins.shop),
      }
    }

    async function releaseInUse(): Promise<string> {
      const releases = [...new Set(await onAll(`readlink ${HOME}/current`))]
      expect(releases).toHaveLength(1)
      return releases[0]!
    }

    function stage(title: string, work: () => Promise<void>): void {
      test(`stage: ${title}`, async () => {
        if (isBroken) throw new Error('an earlier stage has failed')
        isBroken = true
        ledger?.startWriting(PAUSE_MS)
        await work()
        await waitUntilWell()
        await connectAnew()
        await ledger.stopWriting()
        await ledger.write(20)
        expect(ledger.failures).toEqual([])
        expect(await clients.admin.readAll(TOPIC, 0)).toEqual(ledger.acknowledged)
        await checkFeatures()
        if (hasOldRecords) await expectSettingsKept()
        isBroken = false
      })
    }

    async function waitUntilWell(): Promise<void> {
      const isWell = async (): Promise<boolean> => (await world.operator.attempt('status')).exitCode === 0
      await waitUntil(isWell, 'all is well', PATIENCE_MS).catch(async (error: Error) => {
        throw new Error(`${error.message}\n${(await world.operator.attempt('doctor')).all}`)
      })
    }

    async function checkFeatures(): Promise<void> {
      for (const feature of features) await feature.check(world, clients)
      const units = features.flatMap(({ unit }) => unit ?? []).join(' ')
      const active = await onAll(
        `for unit in ${units}; do if systemctl -q is-active $unit; then echo $unit; fi; done | xargs`,
      )
      expect(active).toEqual(active.map(() => units))
    }

    /** Expects that each broker has the settings of `changeSettings`, and that the old records are there. */
    async function expectSettingsKept(): Promise<void> {
      const wanted = { 'retention.ms': String(30 * DAY_MS), 'flush.messages': '1' }
      const resources = [
        {
          resourceType: RESOURCE_TYPES.topic,
          resourceName: 'archive',
          configurationKeys: Object.keys(wanted),
        },
      ]
      for (const address of world.trial.bootstrap) {
        const { results } = await clients.admin.send(address, DescribeConfigs, 4, { resources })
        expect(Object.fromEntries(results[0]!.configs.map(({ name, value }) => [name, value]))).toEqual(
          wanted,
        )
      }
      expect(await clients.admin.readAll('archive', 0)).toEqual(OLD_RECORDS)
    }

    async function changeSettings(): Promise<void> {
      await world.operator.run('set log.retention.hours=720')
      await connectAnew()
      const { admin } = clients
      await admin.createTopic('archive')
      await admin.waitUntilServed('archive')
      const records = batchOfTexts(OLD_RECORDS, { timestamp: Date.now() - 10 * DAY_MS })
      const topicData = [{ name: 'archive', partitionData: [{ index: 0, records }] }]
      await admin.send(await admin.leaderAddress('archive', 0), Produce, 9, {
        acks: -1,
        timeoutMs: 30_000,
        topicData,
      })
      hasOldRecords = true
    }

    async function rollBack(): Promise<void> {
      await world.operator.run('rollback')
      expect(await releaseInUse()).toBe(formerRelease)
      await expectTargetsUntouched(world.trial)
    }

    stage(`version ${version} provisions it`, async () => {
      const { operator, trial } = world
      operator.kit = newPath('former')
      unpackFormerRelease(operator.kit)
      await turnOn(world, features)
      const { firstUser } = await operator.json<{ firstUser: Login }>('apply')
      logins = { admin: firstUser, shop: await operator.json<Login>('add-user shop') }
      ledger = await Ledger.open(trial.bootstrap, TOPIC, 0, logins.shop)
      formerRelease = await releaseInUse()
      await plantLinks(trial)
      for (const feature of features) await feature.start?.(world)
    })

    stage("today's kit shows the versions, upgrades it, and leaves no drift", async () => {
      const { operator, trial } = world
      // Right after a release, today's sources are those of the last release.
      await trial.changeCheckout()
      operator.kit = world.todaysKit
      const preview = await operator.json<UpgradeNotes>('upgrade --preview')
      expect(preview).toMatchObject({ versionsBefore: [version], version: ownVersion() })
      expect((await operator.attempt('plan')).exitCode).toBe(2)
      const { stdout } = await operator.run('upgrade')
      expect(stdout).toContain(
        `The nodes have version ${version}. This brokerkit is version ${ownVersion()}.`,
      )
      for (const notes of preview.notes) expect(stdout).toContain(`Before you upgrade to ${notes.version}:`)
      expect(await releaseInUse()).not.toBe(formerRelease)
      expect(await operator.json('apply')).toMatchObject({ restarted: [] })
      await operator.run('plan')
      expect((await operator.attempt('status')).stdout).toContain(`(version ${ownVersion()})`)
    })

    addStages({
      world,
      stage,
      onAll,
      releaseInUse,
      waitUntilWell,
      stopWriting: () => ledger.stopWriting(),
      changeSettings,
      rollBack,
    })
  })
}
