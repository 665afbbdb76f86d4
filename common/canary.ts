/** The names of the canary (docs/design/symptoms.md). Brokers leave them out of lists, and provisioning ignores the topic. */

/** It begins like the topics of the probe, so that a restore leaves it out too. */
export const CANARY_TOPIC = 'brokerkit-probe-canary'
export const CANARY_CLIENT = 'brokerkit-canary'
/** A number follows. */
export const CANARY_GROUP_PREFIX = `${CANARY_TOPIC}-`

export function isCanaryGroup(id: string): boolean {
  return id.startsWith(CANARY_GROUP_PREFIX)
}

/** Whether the canary, or one run of the probe, has made this topic. */
export function isProbeTopic(name: string): boolean {
  return name === CANARY_TOPIC || /^brokerkit-probe-[\da-f]{8}$/.test(name)
}

export function isCanaryFolder(name: string): boolean {
  return name.replace(/-\d+$/, '') === CANARY_TOPIC
}

export function namesWithoutCanary(topics: ReadonlyMap<string, unknown>): string[] {
  return [...topics.keys()].filter((name) => name !== CANARY_TOPIC)
}

export function withoutCanary<Image extends { readonly topics: ReadonlyMap<string, unknown> }>(
  image: Image,
): Image {
  if (!image.topics.has(CANARY_TOPIC)) return image
  return { ...image, topics: new Map([...image.topics].filter(([name]) => name !== CANARY_TOPIC)) }
}

/** A probe's topic has a name that begins with this. A probe that is killed leaves its topic behind, which may be deleted. */
export const PROBE_TOPIC_PREFIX = 'brokerkit-probe-'
