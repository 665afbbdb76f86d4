/** `history` shows who has applied what. */
import { InvalidArgumentError, Option } from 'commander'

import { EXIT_CODES } from '../operator/outcome.ts'
import { verb } from './verb.ts'

const DEFAULT_RUNS = 10

export const history = verb<{ readonly last?: number }>({
  name: 'history',
  summary: 'show who applied what, and when',
  description:
    'Shows the last runs that changed the cluster: who ran them and when, what they changed in cluster.yaml, and the release that ' +
    'the nodes used afterwards. The newest run comes last. One host that can be reached is enough.',
  options: [
    new Option('--last <count>', `how many runs to show (default: ${DEFAULT_RUNS})`).argParser(parseCount),
  ],
  async hosts({ target }, { last = DEFAULT_RUNS }) {
    const { historyOf, historyText } = await import('../applied/history.ts')
    const runs = (await historyOf(target)).slice(-last)
    return { exitCode: EXIT_CODES.done, text: historyText(runs), json: { ok: true, runs } }
  },
  local: { instead: 'there is no history, because only this folder changes it' },
})

function parseCount(text: string): number {
  if (/^[1-9]\d{0,5}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('A count is a whole number, at least 1.')
}
