/** The problems that a schema registry reports at /health. */
import type { Problem } from './known-problems.ts'
import { fix } from './steps.ts'
import { toolOptions, type ToolTarget } from './tool-options.ts'

export interface UnreadableRecord {
  readonly offset: number
  readonly reason: string
  /** It stands for the first records of the topic, which are gone. */
  readonly isDeleted?: true
}

/** Takes the body of any service's answer. */
export function unreadableIn(health: string): UnreadableRecord[] {
  try {
    return (JSON.parse(health) as { unreadable: UnreadableRecord[] }).unreadable.filter(({ offset }) =>
      Number.isInteger(offset),
    )
  } catch {
    return []
  }
}

/** All registries read the same topic, so each record is named once. */
export function unreadableSchemas(
  services: readonly { readonly unreadable?: readonly UnreadableRecord[] }[],
  target: ToolTarget = 'HOST:9092',
): Problem[] {
  const byOffset = new Map(
    services.flatMap(({ unreadable = [] }) => unreadable).map((one) => [one.offset, one]),
  )
  return Array.from(byOffset.values(), ({ offset, reason, isDeleted }) =>
    isDeleted
      ? {
          kind: 'schemas-unreadable',
          about: 'deleted',
          text: `the schema registry lacks the first records of _schemas: ${reason}`,
          cause: 'most likely its files were removed from all replicas.',
          why: 'the registry serves the remaining schemas, but accepts no new ones. Consumers cannot decode records with a lost schema.',
          ...fix`if the cluster has a bucket, restore the topic: docs/runbooks/removed-files.md#schemas-are-lost. Otherwise continue with the remaining schemas, which deletes nothing: [[npm run provision -- schemas rewrite --accept-loss]]`,
        }
      : {
          kind: 'schemas-unreadable',
          about: String(offset),
          text: `the schema registry cannot use the record at offset ${offset} of _schemas: ${reason}`,
          ...fix`read it, as an administrator: [[kafka-console-consumer ${toolOptions(target)} --topic _schemas --partition 0 --offset ${offset} --max-messages 1 --formatter-property print.key=true]]. If it is a schema, discarding it leaves the records with its id unreadable. Otherwise: [[${`npm run provision -- schemas discard ${offset}`}]]`,
        },
  )
}
