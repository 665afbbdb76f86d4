/** Commands that move replicas, on machines in memory whose quorum stops answering. */
import { LISTS, RATES } from '../../../common/throttles.ts'
import type { SettingsToAlter } from '../../../provision/on-host/admin-requests.ts'
import type { Output } from '../../../provision/ssh/host.ts'
import { threeOfFour, type GrowingTrial } from '../../support/growing-cluster.ts'

const TIMED_OUT: Output = { exitCode: 1, stderr: '', stdout: '{"ok":false,"error":"REQUEST_TIMED_OUT"}' }
const OWN = { rates: [[RATES[1], '5']], lists: { orders: [[LISTS[1], '0:2']], visits: [[LISTS[1], '0:3']] } }

/** The two topics move in more than one portion, and the operator has a throttle for both. */
async function start(): Promise<GrowingTrial> {
  const partitions = Array.from({ length: 20 }, () => [1, 2, 3])
  const trial = await threeOfFour({ orders: partitions, visits: partitions })
  for (const [key, value] of OWN.rates) trial.fate.overrides.set(key!, value!)
  for (const [topic, lists] of Object.entries(OWN.lists))
    trial.cluster.settings.set(topic, new Map(lists as [string, string][]))
  return trial
}

function throttleOf({ fate, cluster }: GrowingTrial): object {
  const lists = [...cluster.settings].map(([topic, own]) => [topic, [...own]])
  return { rates: [...fate.overrides], lists: Object.fromEntries(lists) }
}

function replicasOn({ cluster }: GrowingTrial, node: number): number {
  return [...cluster.topics.values()].flat().filter((replicas) => replicas.includes(node)).length
}

/** Puts `answer` between provisioning and the brokers. Its `send` passes a request on. */
function intercept(
  trial: GrowingTrial,
  answer: (verb: string, input: string, send: (input: string) => Promise<Output>) => Promise<Output>,
): void {
  for (const machine of trial.machines) {
    const attempt = machine.attempt.bind(machine)
    machine.attempt = (command, options) =>
      command.argv.some((word) => word.endsWith('/broker-admin.ts'))
        ? answer(command.argv.at(-1)!, options!.stdin as string, (stdin) => attempt(command, { stdin }))
        : attempt(command, options)
  }
}

/** The first attempt of each request has no effect, the second has one but times out too. Returns the requests' verbs. */
function answerAtThirdAttempt(trial: GrowingTrial): Set<string> {
  const verbs = new Set<string>()
  let attempts = 0
  intercept(trial, async (verb, input, send) => {
    verbs.add(verb)
    const attempt = ++attempts % 3
    if (attempt === 2) await send(input)
    return attempt === 0 ? send(input) : TIMED_OUT
  })
  return verbs
}

test('add-node and remove-node go on after requests have timed out', async () => {
  const trial = await start()
  const verbs = answerAtThirdAttempt(trial)
  await trial.add()
  expect([replicasOn(trial, 4), throttleOf(trial)]).toEqual([30, OWN])
  await trial.remove()
  expect([replicasOn(trial, 4), throttleOf(trial)]).toEqual([0, OWN])
  expect(verbs).toEqual(new Set(['disk-use', 'alter', 'reassign', 'elect-preferred']))
})

test('replace-node goes on after requests have timed out', async () => {
  const trial = await start()
  trial.lose(1)
  const verbs = answerAtThirdAttempt(trial)
  await trial.replace(1, [1, 2, 3], { throttleMiB: 10 })
  expect(throttleOf(trial)).toEqual(OWN)
  expect(verbs).toEqual(new Set(['alter', 'elect-preferred']))
})

/** From the first request with this verb, the next `looks` looks at the quorum find no metadata. */
function loseMetadata(trial: GrowingTrial, from: string, quorum: { looks: number }): void {
  let isSilent = false
  intercept(trial, (verb, input, send) => {
    isSilent ||= verb === from
    return send(input)
  })
  for (const machine of trial.machines) {
    const attempt = machine.attempt.bind(machine)
    machine.attempt = async (command, options) => {
      const output = await attempt(command, options)
      if (!isSilent || !output.stdout.includes('"tree":') || quorum.looks-- <= 0) return output
      return { ...output, stdout: JSON.stringify({ ...JSON.parse(output.stdout), tree: undefined }) }
    }
  }
}

test('add-node goes on after the metadata could not be read for some seconds', async () => {
  const [trial, quorum] = [await start(), { looks: 5 }]
  loseMetadata(trial, 'disk-use', quorum)
  await trial.add()
  expect([quorum.looks < 0, replicasOn(trial, 4), throttleOf(trial)]).toEqual([true, 30, OWN])
})

test('if the metadata cannot be read for a minute, the advice completes remove-node', async () => {
  const [trial, quorum] = [await start(), { looks: Infinity }]
  await trial.add()
  loseMetadata(trial, 'disk-use', quorum)
  await expect(trial.remove()).rejects.toThrow(
    'the quorum does not answer\nTo continue, run the same command again.',
  )
  quorum.looks = 0
  await trial.remove()
  expect([replicasOn(trial, 4), throttleOf(trial)]).toEqual([0, OWN])
})

test.each(['alter', 'elect-preferred'])(
  'if %s times out for a minute, the advice completes replace-node',
  async (failing) => {
    const trial = await start()
    trial.lose(1)
    let isSilent = true
    intercept(trial, async (verb, input, send) => (isSilent && verb === failing ? TIMED_OUT : send(input)))
    const replace = () => trial.replace(1, [1, 2, 3], { throttleMiB: 10 })
    await expect(replace()).rejects.toThrow('REQUEST_TIMED_OUT\nTo continue, run the same command again.')
    isSilent = false
    expect([(await replace()).replicas, throttleOf(trial)]).toEqual([40, OWN])
  },
)

test("if the quorum fails in the midst of any change of settings, the advice puts the operator's throttle back", async () => {
  /** Brokers change the settings of one resource after another. The quorum takes `writes` of them. */
  const failAfter = (trial: GrowingTrial, quorum: { writes: number }): void =>
    intercept(trial, async (verb, input, send) => {
      if (verb !== 'alter') return send(input)
      const { brokers, topics } = JSON.parse(input) as SettingsToAlter
      const parts = [
        ...(Object.keys(brokers).length > 0 ? [{ brokers, topics: {} }] : []),
        ...Object.entries(topics).map(([name, own]) => ({ brokers: {}, topics: { [name]: own } })),
      ]
      let output = TIMED_OUT
      for (const part of parts) {
        if (quorum.writes-- <= 0) return TIMED_OUT
        output = await send(JSON.stringify(part))
      }
      return output
    })
  const [whole, counted] = [await start(), { writes: 100 }]
  failAfter(whole, counted)
  await whole.add()
  expect(100 - counted.writes).toBeGreaterThan(6)
  for (let writes = 0; writes < 100 - counted.writes; writes++) {
    const [trial, quorum] = [await start(), { writes }]
    failAfter(trial, quorum)
    const failure = await trial.add().catch(String)
    quorum.writes = Infinity
    await trial.add()
    expect([writes, replicasOn(trial, 4), throttleOf(trial)]).toEqual([writes, 30, OWN])
    expect(failure).toMatch(/REQUEST_TIMED_OUT\nTo continue, run the same command again\.$/)
  }
}, 120_000)
