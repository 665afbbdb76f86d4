/** The file of `--export` and `--from-file`: lines of `group,topic,partition,offset`. For one group, the group may be left out. */
import type { TopicPartition } from '../../../client/cluster.ts'
import { ToolError } from '../../failures.ts'

export interface NewOffset extends TopicPartition {
  readonly groupId: string
  readonly offset: number
}

const FIELD = /\s*(?:"((?:[^"]|"")*)"\s*|([^,]*)),/gy

/** Kafka's tool quotes a long text, and a text with a character that comes before `-` in ASCII. */
function quoted(text: string): string {
  return text.length > 24 || /[^\u002d-\uffff]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}

export function toCsv(offsets: readonly NewOffset[], withGroup: boolean): string {
  const lineOf = ({ groupId, topic, partition, offset }: NewOffset): string =>
    `${withGroup ? `${quoted(groupId)},` : ''}${quoted(topic)},${partition},${offset}\n`
  return offsets.map(lineOf).join('')
}

/** Lines without a group belong to `onlyGroup`. */
export function fromCsv(text: string, file: string, onlyGroup: string | undefined): NewOffset[] {
  return text.split(/\r\n?|\n/).flatMap((line, index) => {
    const fields = [...`${line},`.matchAll(FIELD)].map(
      ([, inQuotes, plain]) => inQuotes?.replaceAll('""', '"') ?? plain!.trim(),
    )
    // Spreadsheets write commas for empty cells.
    while (fields.at(-1) === '') fields.pop()
    if (fields.length === 0) return []
    const [groupId, topic, partition = '', offset = '', extra] =
      fields.length === 3 ? [onlyGroup, ...fields] : fields
    if (
      groupId !== undefined &&
      topic &&
      /^\d{1,9}$/.test(partition) &&
      /^\d+$/.test(offset) &&
      extra === undefined
    )
      return [{ groupId, topic, partition: Number(partition), offset: Number(offset) }]
    const form = `${onlyGroup === undefined ? 'group,' : ''}topic,partition,offset`
    throw new ToolError(
      `Line ${index + 1} of ${file} must have the form ${form}, but it is: ${line.slice(0, 300)}`,
    )
  })
}
