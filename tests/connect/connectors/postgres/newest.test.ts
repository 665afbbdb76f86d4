import { newestPostgres } from '../../../setup/newest-postgres.ts'
import { type PostgresServer, startPostgres } from '../../../support/postgres.ts'
import { describeWith } from '../../../support/requires.ts'
import { defaultCases } from './default-cases.ts'
import { driftCases } from './drift-cases.ts'
import { newTableCases } from './new-table-cases.ts'

await describeWith(newestPostgres, 'change capture from the newest Postgres', (programs) => {
  let server: PostgresServer
  beforeAll(async () => void (server = await startPostgres(programs)), 120_000)
  afterAll(() => server.stop())
  driftCases(() => server)
  defaultCases(() => server)
  newTableCases(() => server)
})
