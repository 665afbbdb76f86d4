/** Times as Kafka's tools print them, in the machine's time zone. */

/** `2026-12-25 18:20:19,042` */
export function logTime(timeMs: number): string {
  const local = new Date(timeMs - new Date(timeMs).getTimezoneOffset() * 60_000)
  return local.toISOString().slice(0, -1).replace('T', ' ').replace('.', ',')
}
