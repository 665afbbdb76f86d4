/** Members with concurrent handlers fail and are replaced while records arrive. A plain model then goes through their journal. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { execa } from 'execa'

import { randomFrom } from '../../support/seeded-random.ts'
import { isSoak, SEED } from '../../support/soak.ts'
import { waitUntil } from '../../support/wait-until.ts'
import type { Job, Step } from './journal-member.ts'
import { Scene } from './scene.ts'

const MEMBER = path.join(import.meta.dirname, 'journal-member.ts')
const PARTITIONS = [0, 1, 2, 3, 4, 5]
const REPLACEMENTS = isSoak ? 12 : 3
const scene = new Scene(1, {
  'group.consumer.min.session.timeout.ms': '6000',
  'group.consumer.session.timeout.ms': '6000',
})

/** Returns the steps of one partition that break a rule. */
function violationsIn(steps: readonly Step[]): string[] {
  /** All records before `finished` are handled. The next call must begin at `next`, or after a kill, from `committed` on. */
  let [finished, next, committed, mayRepeat] = [0, 0, 0, false]
  let [owner, isBusy] = [-1, false]
  return steps.flatMap((step) => {
    const { member, kind, from, to } = step
    const broken: string[] = []
    if (kind === 'began') {
      if (isBusy) broken.push('two calls at a time')
      if (from > next) broken.push('a skipped record')
      if (from < (mayRepeat ? committed : next)) broken.push('a repeated record')
      ;[owner, isBusy, next, mayRepeat] = [member, true, from, false]
    } else if (kind === 'saw') {
      if (from > finished) broken.push('a commit of an unfinished record')
      committed = from
    } else if (kind === 'killed') {
      if (member === owner) [isBusy, mayRepeat] = [false, true]
    } else {
      isBusy = false
      if (kind !== 'failed') [next, finished] = [to, Math.max(finished, to)]
    }
    return broken.map((rule) => `${rule}: ${JSON.stringify(step)}`)
  })
}

test.each([
  ['eager', 'SIGTERM'],
  ['cooperative', 'SIGTERM'],
  ['KIP-848', 'SIGTERM'],
  ['eager', 'SIGKILL'],
  ['cooperative', 'SIGKILL'],
  ['KIP-848', 'SIGKILL'],
] as const)(
  'in a group of kind %s whose members get %s, no commit passes an unfinished record, and each partition keeps its order',
  async (group, signal) => {
    const random = randomFrom(SEED)
    const [topic, deadLetter] = [await scene.topic(...PARTITIONS.map(() => [])), await scene.topic([])]
    const journal = path.join(scene.brokers.folder, `${topic}.jsonl`)
    writeFileSync(journal, '')
    const steps = (): Step[] =>
      readFileSync(journal, 'utf8')
        .split('\n')
        .slice(0, -1)
        .map((line) => JSON.parse(line) as Step)

    const members: ReturnType<typeof start>[] = []
    let count = 0
    function start() {
      const [address, member] = [scene.brokers.bootstrap[0]!, count++]
      const job: Job = { address, topic, deadLetter, journal, group, member, seed: SEED * 100 + member }
      const options = { reject: false, forceKillAfterDelay: false } as const
      return { member, process: execa(process.execPath, [MEMBER, JSON.stringify(job)], options) }
    }
    async function add(): Promise<void> {
      const { member } = members[members.push(start()) - 1]!
      const callsOf = (): Step[] => steps().filter((step) => step.member === member && step.kind === 'began')
      await waitUntil(() => callsOf().length >= 20, `member ${member} is at work`, 60_000)
    }

    const written = PARTITIONS.map((): string[] => [])
    const stop = new AbortController()
    const writing = (async (draw) => {
      while (!stop.signal.aborted) {
        const partition = Math.floor(draw() * PARTITIONS.length)
        const values = Array.from({ length: 1 + draw() * 4 }, () => (draw() < 0.03 ? 'bad' : 'good'))
        await scene.wire.write(topic, partition, values)
        written[partition]!.push(...values)
        await sleep(25)
      }
    })(randomFrom(SEED + 1))

    try {
      await Promise.all([add(), add()])
      for (let left = signal === 'SIGKILL' && !isSoak ? 1 : REPLACEMENTS; left > 0; left--) {
        const { member, process: leaving } = members.splice(Math.floor(random() * members.length), 1)[0]!
        leaving.kill(signal)
        // Without a wait, the next member joins while this one shuts down.
        const adding = add()
        if (signal === 'SIGTERM') expect(await leaving).toMatchObject({ exitCode: 0, stderr: '' })
        else
          await leaving.then(() => appendFileSync(journal, `${JSON.stringify({ member, kind: 'killed' })}\n`))
        await adding
      }
      stop.abort()
      await writing
      const ends = String(written.map(({ length }) => length))
      await waitUntil(async () => String(await scene.offsets(topic)) === ends, 'all is committed', 90_000)
    } finally {
      stop.abort()
      for (const member of members) member.process.kill()
    }
    for (const member of members) expect(await member.process).toMatchObject({ exitCode: 0, stderr: '' })

    const all = steps()
    const letters = await lettersIn(deadLetter)
    for (const partition of PARTITIONS) {
      const own = all.filter((step) => step.partition === partition || step.kind === 'killed')
      expect(violationsIn(own)).toEqual([])
      const fates = written[partition]!.map((_, offset) => ({
        offset,
        done: own.filter(({ kind, from, to }) => kind === 'done' && from <= offset && offset < to).length,
        letters: letters.filter((place) => place === `${partition}:${offset}`).length,
      }))
      const most = signal === 'SIGKILL' ? Infinity : 1
      expect(fates.filter(({ done, letters }) => done + letters < 1 || done + letters > most)).toEqual([])
    }
    expect(letters.length).toBeGreaterThan(0)
  },
  isSoak ? 600_000 : 180_000,
)

/** The places of their records, such as `0:17`. */
async function lettersIn(topic: string): Promise<string[]> {
  const [reader, places] = [scene.consumer(), [] as string[]]
  reader.assign([{ topic, partition: 0 }])
  while (reader.lag({ topic, partition: 0 }) !== 0)
    for (const { headers } of await reader.poll({ timeoutMs: 50 }))
      places.push(
        headers
          .filter(({ key }) => /\.(partition|offset)$/.test(key))
          .map(({ value }) => value)
          .join(':'),
      )
  return places
}
