/** The dialect of MySQL and MariaDB. */
import { randomUUID } from 'node:crypto'

import mysql, { type Connection, type FieldPacket, type QueryError } from 'mysql2'

import {
  type Cell,
  type Column,
  type Dialect,
  type FieldKind,
  IDLE_TRANSACTION_SECONDS,
  type Kind,
  type OpenTransaction,
  type Row,
  type Session,
  type SpecialKind,
} from './dialect.ts'

const { Types } = mysql
const [NOT_NULL, UNSIGNED, AUTO_INCREMENT] = [1, 32, 512]
const BINARY_CHARSET = 63

/** By the type in a result. The second kind is for an unsigned column. */
const RESULT_KINDS: Readonly<Record<number, readonly Kind[]>> = {
  [Types.TINY]: ['int8', 'int16'],
  [Types.SHORT]: ['int16', 'int32'],
  [Types.INT24]: ['int32', 'int64'],
  [Types.LONG]: ['int32', 'int64'],
  [Types.LONGLONG]: ['int64'],
  [Types.FLOAT]: ['float32'],
  [Types.DOUBLE]: ['float64'],
  [Types.NEWDECIMAL]: ['decimal'],
  [Types.DATE]: ['date'],
  [Types.TIME]: ['time'],
  [Types.DATETIME]: ['timestamp'],
  [Types.TIMESTAMP]: ['timestamp'],
  [Types.YEAR]: ['year'],
  [Types.BIT]: ['bits'],
  [Types.JSON]: ['json'],
}

/** By the type in the catalog. */
const TABLE_KINDS: readonly (readonly [RegExp, Kind])[] = [
  [/^tinyint$/, 'int8'],
  [/^(small|medium)int$/, 'int16'],
  [/^int$/, 'int32'],
  [/^bigint$/, 'int64'],
  [/^float$/, 'float32'],
  [/^double$/, 'float64'],
  [/^decimal$/, 'decimal'],
  [/blob|binary/, 'bytes'],
  [/datetime|timestamp/, 'timestamp'],
  [/date/, 'date'],
  [/time/, 'time'],
  [/year/, 'year'],
  [/bit/, 'bits'],
  [/json/, 'json'],
]

const TYPES: Readonly<Record<Exclude<FieldKind, 'decimal'>, string>> = {
  int8: 'TINYINT',
  int16: 'SMALLINT',
  int32: 'INT',
  int64: 'BIGINT',
  float32: 'FLOAT',
  float64: 'DOUBLE',
  boolean: 'TINYINT',
  string: 'LONGTEXT CHARACTER SET utf8mb4',
  bytes: 'LONGBLOB',
  date: 'DATE',
  time: 'TIME(6)',
  timestamp: 'DATETIME(6)',
}

function storedAs(kind: FieldKind | SpecialKind): FieldKind {
  if (kind === 'instant') return 'timestamp'
  if (kind === 'zonedTime') return 'time'
  return kind === 'interval' || kind === 'bitString' || kind === 'point' ? 'string' : kind
}

/** A truncated value, a missing value, a bad value, no partition, and a check. Their SQL states say nothing. */
const ROW_ERRORS = new Set([1265, 1364, 1366, 1526, 3819])
/** These errors of a row quote only names: a null, a missing value, a foreign key, and a check. */
const NAMING_ERRORS = new Set([1048, 1364, 1451, 1452, 3819, 4025])
const SIGNAL = 1644
const RIGHT_ERRORS = new Set([1044, 1142, 1143, 1227])

const TABLES = `SELECT table_schema, table_name, IF(table_type = 'VIEW', 'VIEW', 'TABLE') FROM information_schema.tables
  WHERE table_type <> 'SEQUENCE' AND table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')
    AND COALESCE(table_schema LIKE ?, table_schema = DATABASE(), TRUE) ORDER BY 1, 2`
const OF_TABLE = 'WHERE table_schema = COALESCE(?, DATABASE()) AND table_name = ?'
const COLUMNS = `SELECT column_name, data_type, extra, column_type, is_nullable, column_default IS NOT NULL, COALESCE(numeric_scale, datetime_precision),
    CASE data_type WHEN 'decimal' THEN numeric_precision - numeric_scale WHEN 'varchar' THEN character_maximum_length END
  FROM information_schema.columns ${OF_TABLE}`
const KEYS = `SELECT index_name, column_name FROM information_schema.statistics ${OF_TABLE} AND non_unique = 0`
const TRIGGERS = `SELECT trigger_name FROM information_schema.triggers
  WHERE event_object_schema = COALESCE(?, DATABASE()) AND event_object_table = ? AND action_timing = 'BEFORE' AND event_manipulation <> 'DELETE'`
/** These collations tell 'a' from 'a '. Each server runs only its own comment. */
const TEXT_KEY =
  'CHARACTER SET utf8mb4 /*!80017 COLLATE utf8mb4_0900_bin */ /*M! COLLATE utf8mb4_nopad_bin */'
/** An upsert would change any row that shares a unique value. If that row has another key, adding 1 to this number fails the statement. */
const HIGHEST = '18446744073709551615'
const [DUPLICATE, OUT_OF_RANGE] = [1062, 1690]
const INNODB_TABLES = `SELECT table_name FROM information_schema.tables
  WHERE table_schema = 'information_schema' AND table_name IN ('INNODB_TABLES', 'INNODB_SYS_TABLES')`
/** For another engine, or a user without the right PROCESS. */
const CREATED = `SELECT UNIX_TIMESTAMP(create_time) FROM information_schema.tables ${OF_TABLE} AND table_type <> 'VIEW' AND create_time IS NOT NULL`
const RUNNING_WRITES = `SELECT id FROM information_schema.processlist
  WHERE command IN ('Query', 'Execute', 'Bulk_execute') AND id <> CONNECTION_ID() AND LOWER(info) NOT REGEXP '^[[:space:]]*(select|show)'`
const LOOK_ATTEMPTS = 50

function columnOf({
  name,
  columnType,
  columnLength = 0,
  characterSet,
  decimals,
  flags,
}: FieldPacket): Column {
  const isUnsigned = (Number(flags) & UNSIGNED) !== 0
  const kind =
    RESULT_KINDS[columnType!]?.at(isUnsigned ? -1 : 0) ??
    (characterSet === BINARY_CHARSET ? 'bytes' : 'string')
  // The length counts the sign and the point.
  const precision = columnLength - Number(!isUnsigned) - Number(decimals > 0)
  return {
    name,
    kind,
    isOptional: (Number(flags) & NOT_NULL) === 0,
    isSerial: (Number(flags) & AUTO_INCREMENT) !== 0,
    precision,
    scale: decimals,
    isInSessionZone: columnType === Types.TIMESTAMP,
  }
}

/**
 * InnoDB renews its list only after 100 ms in which nobody read it. So all tasks read at the same ticks of the server's clock, and
 * share one renewal. The list is fresh if it shows the statement that reads it.
 */
async function writingTransactions(query: Session['query']): Promise<OpenTransaction[]> {
  for (let attempt = 1; attempt <= LOOK_ATTEMPTS; attempt += 1) {
    await query('START TRANSACTION WITH CONSISTENT SNAPSHOT')
    const rows = await query(`SELECT 0, 0, 0, SLEEP(0.2 - MICROSECOND(NOW(6)) % 200000 / 1e6)
      UNION ALL SELECT trx_query LIKE '%${randomUUID()}%', trx_lock_structs + trx_rows_modified, trx_mysql_thread_id, trx_id
      FROM information_schema.innodb_trx`)
    await query('COMMIT')
    if (rows.some(([isOwn]) => isOwn === '1'))
      return rows
        .filter(([, work]) => work !== '0')
        .map(([, , session, id]) => ({
          id: id === '0' ? session! : `transaction ${id}`,
          formerId: session!,
          session: session!,
          isWriting: true,
        }))
  }
  throw new Error(
    'information_schema.innodb_trx stays out of date, because another program reads it all the time. Slow that program down, or set wait.for.transactions=false',
  )
}

function sessionOf(connection: Connection): Session {
  const calls = connection.promise()
  // MySQL keeps the types of a prepared statement's parameters after ALTER TABLE. So a changed table needs statements with a new text.
  const definitions = new Map<string, string>()
  let version = 0
  let innodbTables: string | null | undefined
  const query: Session['query'] = async (sql, values) => {
    const [rows] = await (
      values ? calls.execute(`${sql} /* ${version} */`, values as Cell[]) : calls.query(sql)
    ).catch((error: QueryError) => {
      if (error.errno !== OUT_OF_RANGE || !error.message.includes(`${HIGHEST} +`)) throw error
      throw Object.assign(error, {
        errno: DUPLICATE,
        message: 'The row has a unique value of a row with another key',
      })
    })
    return Array.isArray(rows)
      ? (rows as unknown as Row[]).map((row) => row.map((cell) => cell?.toString() ?? null))
      : []
  }
  return {
    query,
    async *stream(sql, batchRows) {
      let isBinary: boolean[] = []
      const running = connection.query({ sql, typeCast: false }).on('fields', (fields: FieldPacket[]) => {
        isBinary = fields.map((field) => ['bytes', 'bits'].includes(columnOf(field).kind))
      })
      let rows: Row[] = []
      for await (const row of running.stream() as AsyncIterable<Row>) {
        rows.push(row.map((cell, index) => (cell === null || isBinary[index] ? cell : cell.toString())))
        if (rows.length < batchRows) continue
        yield rows
        rows = []
      }
      if (rows.length > 0) yield rows
    },
    columnsOf: async (select) => (await calls.query(`${select} LIMIT 0`))[1].map(columnOf),
    async table(path) {
      const names = [path.slice(0, -1).join('.') || null, path.at(-1)!]
      const rows = await query(COLUMNS, names)
      if (definitions.get(names.join()) !== rows.join()) version += 1
      definitions.set(names.join(), rows.join())
      if (rows.length === 0) return undefined
      const [engine] = await query(
        `SELECT transactions FROM information_schema.tables JOIN information_schema.engines USING (engine) ${OF_TABLE}`,
        names,
      )
      const columns = rows.map(([name, type, extra, written, isNullable, hasDefault, scale, length]) => ({
        name: name!,
        kind: TABLE_KINDS.find(([pattern]) => pattern.test(type!))?.[1] ?? 'string',
        isArray: false,
        isGenerated: /(VIRTUAL|STORED) GENERATED/.test(extra ?? ''),
        type: written!,
        isRequired: isNullable === 'NO',
        hasDefault: hasDefault === '1' || /auto_increment/i.test(extra ?? ''),
        scale: scale ? Number(scale) : undefined,
        length: length ? Number(length) : undefined,
        isInSessionZone: type === 'timestamp',
      }))
      const keys = [...Map.groupBy(await query(KEYS, names), ([index]) => index).values()].map((parts) =>
        parts.map(([, name]) => name ?? ''),
      )
      return {
        columns,
        canRollBack: engine?.[0] !== 'NO',
        keys: engine && keys,
        trigger: (await query(TRIGGERS, names))[0]?.[0] ?? undefined,
      }
    },
    async alterStatement(table, { column, type }) {
      const name = dialect.quote(column.name)
      const lines = (await query(`SHOW CREATE TABLE ${table}`))[0]![1]!.split(/,?\n */)
      const starts = [name, `"${column.name.replaceAll('"', '""')}"`].map((one) => `${one} ${column.type}`)
      const [rest] = starts.flatMap(
        (start) => lines.find((line) => line.startsWith(start))?.slice(start.length) ?? [],
      )
      if (rest === undefined) throw new Error(`SHOW CREATE TABLE has no column ${name} ${column.type}`)
      const definition = type
        ? type + rest.replaceAll(/current_timestamp(\(\d?\))?/gi, 'CURRENT_TIMESTAMP(6)')
        : column.type + rest.replace(' NOT NULL', ' NULL')
      return `ALTER TABLE ${table} MODIFY ${name} ${definition}`
    },
    zoneSeconds: async () =>
      Number((await query('SELECT TIMESTAMPDIFF(SECOND, UTC_TIMESTAMP(), NOW())'))[0]![0]),
    async storageOf(_table, path) {
      innodbTables ??= (await query(INNODB_TABLES))[0]?.[0]
      // A partition's name continues with #.
      const sql = `SELECT table_id FROM information_schema.${innodbTables} WHERE SUBSTRING_INDEX(name, '#', 1) = ? ORDER BY 1`
      const ids = !innodbTables
        ? []
        : await query(sql, [path.join('/')]).catch((error: unknown) => {
            if (dialect.failureOf(error) !== 'right') throw error
            return []
          })
      return (ids.length > 0 ? ids : await query(CREATED, path)).map(([id]) => id!)
    },
    // The state of replication needs another right, and a writable server may replicate too.
    isReplica: async () =>
      (await query('SELECT @@read_only, @@innodb_read_only'))[0]!.some((value) => !/^(0|OFF)$/.test(value!)),
    async openTransactions() {
      try {
        // A statement takes its time and its ids before InnoDB knows it.
        const running = (await query(RUNNING_WRITES)).map(([id]) => ({
          id: id!,
          session: id!,
          isWriting: true,
        }))
        const known = await writingTransactions(query)
        return [...known, ...running.filter(({ id }) => !known.some(({ session }) => session === id))]
      } catch (error) {
        if (dialect.failureOf(error) !== 'right') throw error
        await query('ROLLBACK')
        return undefined
      }
    },
    end: () => calls.end(),
  }
}

export const dialect: Dialect = {
  async connect(socket, { url, user, password, tls, role }) {
    const connection = mysql.createConnection({
      // The driver does not pass an IP address on to TLS. Node then checks the certificate against `_host`, or else "localhost".
      stream: Object.assign(socket.connect(url.port, url.host), { _host: url.host }),
      host: url.host,
      database: url.database,
      user,
      password,
      ...(tls && { ssl: { ...tls, verifyIdentity: url.tls === 'verify-full' } }),
      allowPublicKeyRetrieval: url.parameters.get('allowpublickeyretrieval')?.toLowerCase() === 'true',
      flags: ['-LOCAL_FILES'],
      connectTimeout: 0,
      rowsAsArray: true,
      dateStrings: true,
      supportBigNumbers: true,
      maxPreparedStatements: 32,
    })
    // The next call reports a lost connection.
    await connection
      .on('error', () => {})
      .promise()
      .connect()
    const session = sessionOf(connection)
    if (url.parameters.has('sessionvariables'))
      await session.query(`SET ${url.parameters.get('sessionvariables')}`)
    if (role === 'source') {
      // The server must wait while Kafka has no room.
      await session.query('SET autocommit = 1, net_write_timeout = 3600')
      await session.query('SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ')
    } else {
      // Without the strict mode, the server cuts a value that does not fit. Only MariaDB runs the comment.
      await session.query(`SET autocommit = 1, sql_mode = CONCAT(@@sql_mode, ',STRICT_ALL_TABLES')
        /*M!100300 , idle_transaction_timeout = ${IDLE_TRANSACTION_SECONDS} */`)
    }
    return session
  },
  failureOf(error) {
    const { code, errno = 0, sqlState = '' } = error as QueryError
    if (code === 'HANDSHAKE_NO_SSL_SUPPORT') return 'no TLS'
    if (/^(22|23|44|45)/.test(sqlState) || ROW_ERRORS.has(errno)) return 'row'
    if (sqlState === '40001') return 'conflict'
    return RIGHT_ERRORS.has(errno) ? 'right' : 'other'
  },
  withoutValues(error) {
    const { errno = 0, sqlState = '', message } = error as QueryError
    if (NAMING_ERRORS.has(errno)) return message
    if (errno === SIGNAL || sqlState.startsWith('45')) return 'A trigger has signalled an error'
    const place = /^.*( for (?:column|key) .*)/s.exec(message)?.[1] ?? ''
    return (
      message.slice(0, message.length - place.length).replace(/['"\d].*|(?<= for value ).*/s, '…') + place
    )
  },
  constraintOf(error) {
    const { errno, message } = error as QueryError
    if (errno === DUPLICATE) return { kind: 'unique' }
    const [, table, name] =
      /foreign key constraint fails \((.+), CONSTRAINT (.+) FOREIGN KEY/.exec(message) ?? []
    return table ? { kind: 'foreign', drop: `ALTER TABLE ${table} DROP FOREIGN KEY ${name}` } : undefined
  },
  quote: (name) => `\`${name.replaceAll('`', '``')}\``,
  fold: (name) => name,
  // MariaDB parses a default twice, and loses the quoting of _utf8mb4 X'..' on the way.
  literal: (value) =>
    `(CONVERT(X'${Buffer.from(value).toString('hex')}' USING ${typeof value === 'string' ? 'utf8mb4' : 'binary'}))`,
  // Texts with different collations cannot be joined.
  checksum: (values) =>
    `CRC32(CONCAT_WS(',', ${values.map((value) => `COALESCE(CRC32(CAST(${value} AS BINARY)), -1)`).join()}))`,
  placeholder: () => '?',
  onConflict(keys, others) {
    const isOther = keys
      .map((name) => `CAST(${name} AS BINARY) <> CAST(VALUES(${name}) AS BINARY)`)
      .join(' OR ')
    const guard = `${keys[0]} = IF(${HIGHEST} + (${isOther}), ${keys[0]}, VALUES(${keys[0]}))`
    return `ON DUPLICATE KEY UPDATE ${[guard, ...others.map((name) => `${name} = VALUES(${name})`)].join()}`
  },
  storedAs,
  typeOf(wanted, { isKey, isArray, scale = 0, length = 255 }) {
    const kind = storedAs(wanted)
    if (isArray) return 'JSON'
    if (kind === 'decimal') return `DECIMAL(65,${Math.max(0, Math.min(scale, 30))})`
    if (isKey && kind === 'string') return `VARCHAR(${length}) ${TEXT_KEY}`
    return isKey && kind === 'bytes' ? 'VARBINARY(1024)' : TYPES[kind]
  },
  listTables: (catalog) => [TABLES, [catalog ?? null]],
  begin: 'START TRANSACTION',
}
