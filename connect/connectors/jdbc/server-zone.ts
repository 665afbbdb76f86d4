/** Some times are in the server's own zone, whatever db.timezone says. */
import type { TaskContext } from '../../plugin/plugins.ts'
import type { CONNECTION } from './connection-settings.ts'
import type { Database } from './database/database.ts'
import { TimeZone, UTC } from './database/time-zone.ts'

type Context = TaskContext<typeof CONNECTION>

export function serverSeconds(database: Database): Promise<number> {
  return database.call("read the server's time zone", (session) => session.zoneSeconds())
}

export const offsetText = (seconds: number): string => `UTC${seconds < 0 ? '' : '+'}${seconds / 3600}`

/** The zone for MySQL's TIMESTAMP columns: db.timezone, the zone of the URL, or UTC. One of them must fit the server. */
export async function sessionZone(database: Database, { settings, properties }: Context): Promise<TimeZone> {
  const {
    'connection.url': { parameters },
    'db.timezone': usual,
  } = settings
  const seconds = await serverSeconds(database)
  const ofUrl = zoneNamed(parameters.get('connectiontimezone') ?? parameters.get('servertimezone'))
  const zone = (properties['db.timezone'] ? [usual, ofUrl, UTC] : [ofUrl, usual]).find(
    (one) => one?.offsetSeconds === seconds,
  )
  if (zone) return zone
  throw new Error(
    `The server is at ${offsetText(seconds)}, but db.timezone is ${usual.name}. So the times of TIMESTAMP columns would be wrong. Add the server's zone to connection.url, as in serverTimezone=Asia/Shanghai.`,
  )
}

/** Java's drivers also take words such as SERVER. */
function zoneNamed(name: string | undefined): TimeZone | undefined {
  try {
    return name ? new TimeZone(name.replace(' ', '+')) : undefined
  } catch {
    return undefined
  }
}
