/** The access of consumer groups to the topics of the cluster. */

export interface TopicsView {
  /** Grows with every change of the metadata. */
  readonly revision: number
  /** The revision of the last change of ACLs, if this broker has seen one. */
  readonly aclRevision?: number | undefined
  /** The topic with this name; undefined if there is none. */
  topic(name: string): { readonly id: string; readonly partitionCount: number } | undefined
  /** A hash that changes when the topic changes (see `topicHash`); undefined if there is no topic with this name. */
  hashOf(name: string): bigint | undefined
  /** The name of the topic with this id; undefined if there is none. */
  nameOf(topicId: string): string | undefined
}

/** Ids of the topics that exist. */
export function topicIdsOf(names: Iterable<string>, topics: TopicsView): Set<string> {
  const ids = new Set<string>()
  for (const name of names) {
    const topic = topics.topic(name)
    if (topic !== undefined) ids.add(topic.id)
  }
  return ids
}
