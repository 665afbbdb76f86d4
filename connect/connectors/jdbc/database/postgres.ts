/** The dialect of PostgreSQL. */
import { Client, DatabaseError, escapeIdentifier, escapeLiteral } from 'pg'
import Cursor from 'pg-cursor'

import {
  type Cell,
  type Dialect,
  type FieldKind,
  IDLE_TRANSACTION_SECONDS,
  type Kind,
  type Row,
  type Session,
  type SpecialKind,
  type TableColumn,
  type TableKind,
} from './dialect.ts'
import { UTC } from './time-zone.ts'

const [BYTEA, BIT] = [17, 1560]
/** By the OID of the type. Every other type is a string. */
const KINDS: Readonly<Record<string, Kind>> = {
  16: 'boolean',
  [BYTEA]: 'bytes',
  20: 'int64',
  21: 'int16',
  23: 'int32',
  26: 'int64',
  114: 'json',
  700: 'float32',
  701: 'float64',
  1082: 'date',
  1083: 'time',
  1114: 'timestamp',
  1184: 'instant',
  1266: 'time',
  1700: 'numeric',
  3802: 'json',
}

/** By the name of the type. Only a sink tells these apart. */
const TABLE_KINDS = new Map<string, TableKind>([
  ['timetz', 'zonedTime'],
  ['interval', 'interval'],
  ['bit', 'bitString'],
  ['varbit', 'bitString'],
  ['point', 'point'],
  ['hstore', 'hstore'],
])

const TYPES: Readonly<Record<FieldKind | SpecialKind, string>> = {
  int8: 'SMALLINT',
  int16: 'SMALLINT',
  int32: 'INT',
  int64: 'BIGINT',
  float32: 'REAL',
  float64: 'DOUBLE PRECISION',
  boolean: 'BOOLEAN',
  string: 'TEXT',
  bytes: 'BYTEA',
  decimal: 'DECIMAL',
  date: 'DATE',
  time: 'TIME',
  timestamp: 'TIMESTAMP',
  instant: 'TIMESTAMPTZ',
  zonedTime: 'TIMETZ',
  interval: 'INTERVAL',
  bitString: 'VARBIT',
  point: 'POINT',
}

const AS_CELLS = {
  getTypeParser:
    (oid: number) =>
    (text: string): Cell =>
      oid === BYTEA ? Buffer.from(text.slice(2), 'hex') : text,
}

const TABLES = `SELECT nspname, relname, CASE relkind WHEN 'r' THEN 'TABLE' WHEN 'p' THEN 'PARTITIONED TABLE'
    WHEN 'v' THEN 'VIEW' WHEN 'm' THEN 'MATERIALIZED VIEW' ELSE 'FOREIGN TABLE' END
  FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace
  WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND nspname !~ '^(pg_|information_schema$)' AND nspname LIKE $1 ORDER BY 1, 2`

const REQUIRED_COLUMNS = `SELECT attrelid, attnum, attidentity <> '' OR pg_get_expr(adbin, adrelid) LIKE 'nextval(%'
  FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum WHERE attnotnull AND attrelid = ANY($1)`

const COLUMNS = `SELECT attname, item.oid, item.typname, greatest(atttypmod, t.typtypmod), t.typcategory, attgenerated,
    format_type(atttypid, atttypmod), attnotnull, atthasdef OR attidentity <> '' OR t.typdefault IS NOT NULL, attidentity
  FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
  LEFT JOIN pg_type item ON item.oid = CASE WHEN t.typcategory = 'A' THEN t.typelem WHEN t.typtype = 'd' THEN t.typbasetype ELSE t.oid END
  WHERE attrelid = to_regclass($1) AND attnum > 0 ORDER BY attnum`

/** The bits of tgtype mean FOR EACH ROW and BEFORE, then INSERT or UPDATE. */
const KEYS_AND_TRIGGER = `SELECT (SELECT coalesce(json_agg(ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = indrelid AND attnum = ANY(indkey[0:indnkeyatts - 1]))), '[]')
    FROM pg_index WHERE indrelid = c.oid AND indisunique),
    (SELECT min(tgname::text) FROM pg_trigger WHERE tgrelid = c.oid AND tgtype & 3 = 3 AND tgtype & 20 > 0 AND tgenabled IN ('O', 'A'))
  FROM pg_class c WHERE c.oid = to_regclass($1) AND relkind IN ('r', 'p')`

const STORAGE = `SELECT node FROM (SELECT $1::regclass AS relid UNION SELECT relid FROM pg_partition_tree($1::regclass)) parts,
  pg_relation_filenode(relid) node WHERE node IS NOT NULL ORDER BY 1`
/** The session has db.timezone. Other sessions have the value that RESET would give. */
const ZONE = `SELECT extract(epoch FROM (now() AT TIME ZONE reset_val) - (now() AT TIME ZONE 'UTC')) FROM pg_settings WHERE name = 'TimeZone'`

/**
 * Every transaction has a lock, and every user may read pg_locks. Only xact_start needs a right. A write and nextval() both take a
 * RowExclusiveLock. A prepared transaction has no pid, and autovacuum has no user.
 */
const TRANSACTIONS = `SELECT virtualtransaction, min(pid), bool_or(mode IN ('RowExclusiveLock', 'AccessExclusiveLock')), min(xact_start)
  FROM pg_locks LEFT JOIN pg_stat_activity USING (pid)
  WHERE mode <> 'SIReadLock' AND (pid IS NULL OR datname = current_database() AND usesysid IS NOT NULL
    AND pid <> pg_backend_pid() AND application_name <> 'brokerkit-jdbc-source')
  GROUP BY 1`

function kindOf(oid: number, modifier: number): Kind {
  return oid === BIT && modifier === 1 ? 'boolean' : (KINDS[oid] ?? 'string')
}

function limitsOf(type: string, modifier: number): Pick<TableColumn, 'scale' | 'length'> {
  if (/^int[248]$/.test(type)) return { scale: 0 }
  if (modifier < 0) return {}
  if (/^time(stamp)?(tz)?$/.test(type)) return { scale: modifier }
  if (type === 'varchar') return { length: modifier - 4 }
  const scale = ((modifier - 4) << 21) >> 21
  return type === 'numeric' ? { scale, length: ((modifier - 4) >> 16) - scale } : {}
}

function sessionOf(client: Client): Session {
  const query: Session['query'] = async (text, values = []) =>
    (await client.query<(string | null)[]>({ text, values: [...values], rowMode: 'array' })).rows
  return {
    query,
    async *stream(sql, batchRows) {
      const cursor = client.query(new Cursor<Row>(sql, [], { rowMode: 'array', types: AS_CELLS }))
      for (let rows; (rows = await cursor.read(batchRows)).length > 0;) yield rows
    },
    async columnsOf(select) {
      const { fields } = await client.query(`${select} LIMIT 0`)
      const tables = fields.map(({ tableID }) => String(tableID))
      // Postgres tells from which column a field comes, but not whether the query adds nulls to it.
      const addsNulls = /\b(left|right|full|outer)\s+join\b|\b(rollup|cube|grouping\s+sets)\s*\(/i.test(
        select,
      )
      const required = await query(REQUIRED_COLUMNS, [tables])
      const serials = new Map(
        required.map(([table, column, isSerial]) => [`${table},${column}`, isSerial === 't']),
      )
      return fields.map(({ name, tableID, columnID, dataTypeID, dataTypeModifier }) => {
        // A numeric has its precision in the upper 16 bits, and a signed scale in the lowest 11.
        const limits = Math.max(0, dataTypeModifier - 4)
        const isSerial = serials.get(`${tableID},${columnID}`)
        return {
          name,
          kind: kindOf(dataTypeID, dataTypeModifier),
          isOptional: addsNulls || isSerial === undefined,
          isSerial: isSerial === true,
          precision: limits >> 16,
          scale: (limits << 21) >> 21,
        }
      })
    },
    async table(path) {
      const table = [path.map(escapeIdentifier).join('.')]
      const rows = await query(COLUMNS, table)
      const columns = rows.map(
        ([name, oid, type, modifier, category, generated, written, isRequired, hasDefault, identity]) => ({
          name: name!,
          kind: TABLE_KINDS.get(type!) ?? kindOf(Number(oid), Number(modifier)),
          isArray: category === 'A',
          isGenerated: generated !== '',
          type: written!,
          isRequired: isRequired === 't',
          hasDefault: hasDefault === 't',
          isIdentity: identity === 'a',
          ...limitsOf(type!, Number(modifier)),
        }),
      )
      if (columns.length === 0) return undefined
      const [keys, trigger] = (await query(KEYS_AND_TRIGGER, table))[0] ?? []
      return {
        columns,
        canRollBack: true,
        trigger: trigger ?? undefined,
        keys: keys ? (JSON.parse(keys) as string[][]) : undefined,
      }
    },
    async alterStatement(table, { column, type }) {
      const name = escapeIdentifier(column.name)
      return `ALTER TABLE ${table} ALTER ${name} ${type ? `TYPE ${type} USING ${name}::${type}` : 'DROP NOT NULL'}`
    },
    zoneSeconds: async () => Number((await query(ZONE))[0]![0]),
    storageOf: async (table) => (await query(STORAGE, [table])).map(([id]) => id!),
    isReplica: async () => (await query('SELECT pg_is_in_recovery()'))[0]![0] === 't',
    async openTransactions() {
      return (await query(TRANSACTIONS)).map(([id, pid, isWriting, start]) => ({
        id: id!,
        session: pid ?? 'none (see pg_prepared_xacts)',
        isWriting: isWriting === 't',
        startMicros: UTC.instantOf(start ?? ''),
      }))
    },
    end: () => client.end(),
  }
}

export const dialect: Dialect = {
  async connect(socket, { url, user, password, tls, zone, role }) {
    const client = new Client({
      stream: () => socket,
      host: url.host,
      port: url.port,
      database: url.database || user,
      user,
      // With a function, the driver does not send the worker's PGPASSWORD in place of an empty password.
      password: () => password,
      ssl: tls
        ? {
            ...tls,
            host: url.host,
            ...(url.tls !== 'verify-full' && { checkServerIdentity: () => undefined }),
          }
        : false,
      options: url.parameters.get('options'),
      application_name: `brokerkit-jdbc-${role}`,
      types: AS_CELLS,
    })
    // The next call reports a lost connection.
    await client.on('error', () => {}).connect()
    const settings = {
      timezone: zone.name,
      datestyle: 'ISO',
      bytea_output: 'hex',
      extra_float_digits: '3',
      ...(url.parameters.has('currentschema') && { search_path: url.parameters.get('currentschema') }),
      ...(role === 'sink' && { idle_in_transaction_session_timeout: `${IDLE_TRANSACTION_SECONDS}s` }),
    }
    await client.query('SELECT set_config(key, value, false) FROM json_each_text($1)', [
      JSON.stringify(settings),
    ])
    return sessionOf(client)
  },
  failureOf(error) {
    if (!(error instanceof DatabaseError))
      return String(error).includes('does not support SSL') ? 'no TLS' : 'other'
    const state = error.code ?? ''
    // A key twice in a statement, a bad value, a constraint, a view's check, or a trigger's RAISE.
    if (/^(21|22|23|44|P0001)/.test(state)) return 'row'
    // This state also stands for limits of the whole server.
    if (state === '54000' && /^(index_form_tuple|_bt_check_third_page)/.test(error.routine ?? ''))
      return 'row'
    if (state === '40001' || state === '40P01') return 'conflict'
    return state === '42501' ? 'right' : 'other'
  },
  withoutValues(error) {
    const { code = '', message, routine } = error as DatabaseError
    if (routine === 'exec_stmt_raise') return `A trigger or a function has raised the error ${code}`
    // The other classes have values only in their detail. A translated message has other quotation marks.
    return code.startsWith('22')
      ? message.replace(/["«»„“”「].*["«»„“”」]|0x.*|(?<![\w(,])-?\d[\d.:-]*/gs, '…')
      : message
  },
  constraintOf(error) {
    const { code, schema, table, constraint } = error as DatabaseError
    if (!schema || !table || !constraint || !['23503', '23505', '23P01'].includes(code!)) return undefined
    const [within, name] = [escapeIdentifier(schema), escapeIdentifier(constraint)]
    const alter = `ALTER TABLE ${within}.${escapeIdentifier(table)} DROP CONSTRAINT`
    return code === '23503'
      ? { kind: 'foreign', drop: `${alter} ${name}` }
      : { kind: 'unique', drop: `${alter} IF EXISTS ${name}; DROP INDEX IF EXISTS ${within}.${name}` }
  },
  quote: escapeIdentifier,
  fold: (name) => name.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase()),
  literal: (value) => escapeLiteral(typeof value === 'string' ? value : `\\x${value.toString('hex')}`),
  checksum: (values) => `hashtext(ROW(${values.join()})::text)`,
  placeholder: (position) => `$${position}`,
  onConflict(keys, others) {
    const changes = others.map((name) => `${name} = EXCLUDED.${name}`).join()
    return `ON CONFLICT (${keys.join()}) DO ${changes ? `UPDATE SET ${changes}` : 'NOTHING'}`
  },
  storedAs: (kind) => kind,
  typeOf: (kind, { isArray }) => TYPES[kind] + (isArray ? '[]' : ''),
  listTables: (_catalog, schema) => [TABLES, [schema ?? '%']],
  // A constraint that fails only at the commit would not show which row is bad.
  begin: 'BEGIN; SET CONSTRAINTS ALL IMMEDIATE',
}
