import { seedsOr, TRIAL_TIMEOUT_MS } from '../connect/copy/trial.ts'
import { pgRepack } from '../setup/pg-repack.ts'
import { postgres } from '../setup/postgres.ts'
import { type PostgresServer, startPostgres } from '../support/postgres.ts'
import { both, describeWith } from '../support/requires.ts'
import { SEED } from '../support/soak.ts'
import { runTrial } from './trial.ts'

await describeWith(both(postgres, pgRepack), "the tutorial's report", ([programs, repack]) => {
  let server: PostgresServer
  beforeAll(async () => void (server = await startPostgres(programs)), 120_000)
  afterAll(() => server.stop())

  test.each(seedsOr(6, SEED + 10, SEED + 11))(
    'equals the query in Postgres, and stops only for a cause, with seed %d',
    async (seed) => expect(await runTrial(seed, server, repack)).toBeUndefined(),
    TRIAL_TIMEOUT_MS,
  )
})
