/** A database for change capture. Its files are too large for a sample, but the same SQL gives a new server the same oids. */
import type { Properties } from '../../../connect/plugin/settings.ts'
import type { Postgres } from '../../setup/postgres.ts'
import { type PostgresServer, startPostgres } from '../../support/postgres.ts'

export async function withDatabase(
  programs: Postgres,
  work: (properties: Properties, server: PostgresServer) => Promise<void>,
): Promise<void> {
  const server = await startPostgres(programs)
  try {
    await server.query(`
      CREATE TABLE a (id int PRIMARY KEY, name text DEFAULT 'a'); INSERT INTO a VALUES (1);
      CREATE TABLE b (id int PRIMARY KEY, name text DEFAULT 'b'); INSERT INTO b SELECT generate_series(1, 9)`)
    const properties = {
      'database.hostname': server.host,
      'database.port': String(server.port),
      'database.user': server.user,
      'database.password': server.password,
      'database.dbname': server.database,
      'topic.prefix': 'shop',
      'publication.autocreate.mode': 'all_tables',
      'drift.handling.mode': 'repair',
    }
    await work(properties, server)
  } finally {
    await server.stop()
  }
}
