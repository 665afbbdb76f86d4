/**
 * The part of the snippet for kafkajs that keeps its clients from dropping and skipping records (docs/compatibility.md). It imports
 * nothing, so the file may lie outside the application's folder.
 */
export const KAFKAJS_GUARD = `
/**
 * Use this instead of new Kafka(config). When a leader moves, send() of kafkajs 2.2 can resolve although it has dropped
 * records. Here it resolves only when the brokers have acknowledged every record. A new group starts at the beginning.
 * @param {typeof import('kafkajs')} kafkajs
 * @param {Partial<import('kafkajs').KafkaConfig>} [moreConfig]
 */
export function createKafka(kafkajs, moreConfig) {
  const kafka = new kafkajs.Kafka({ ...config, ...moreConfig })
  const create = kafka.producer.bind(kafka)
  kafka.producer = ({ createPartitioner = kafkajs.Partitioners.DefaultPartitioner, ...options } = {}) => {
    // A record keeps its partition in all tries, so the answers show which records are missing.
    const choose = createPartitioner()
    const producer = create({ ...options, createPartitioner: () => (of) => (of.message.chosen ??= choose(of)) })
    const run = options.idempotent || options.transactionalId ? oneAtATime() : (send) => send()
    const guarded = (sender) => {
      const sendBatch = async ({ topicMessages = [], ...rest }) => {
        const copy = topicMessages.map(({ topic, messages }) => ({ topic, messages: messages.map((one) => ({ ...one })) }))
        return run(() => sendAll(sender, copy, rest))
      }
      const send = ({ topic, messages, ...rest }) => sendBatch({ ...rest, topicMessages: [{ topic, messages }] })
      return { ...sender, send, sendBatch }
    }
    return { ...guarded(producer), transaction: async () => guarded(await producer.transaction()) }
  }
  const createConsumer = kafka.consumer.bind(kafka)
  kafka.consumer = (options) => {
    const consumer = createConsumer(options)
    return { ...consumer, subscribe: (topics) => consumer.subscribe({ fromBeginning: true, ...topics }) }
  }
  return kafka
}

async function sendAll(sender, missing, options) {
  const answers = []
  for (let tries = 0; tries < 5; tries += 1) {
    answers.push(...(await sender.sendBatch({ ...options, topicMessages: missing })))
    const done = new Set(answers.map(({ topicName, partition }) => \`\${topicName}-\${partition}\`))
    missing = missing
      .map(({ topic, messages }) => ({ topic, messages: messages.filter(({ chosen }) => !done.has(\`\${topic}-\${chosen}\`)) }))
      .filter(({ messages }) => messages.length > 0)
    if (missing.length === 0 || options.acks === 0) return answers
  }
  const [{ topic, messages }] = missing
  throw new Error(\`No broker acknowledged partition \${messages[0].chosen} of \${topic}. If it exists, send again with a new producer.\`)
}

// After a failed request, kafkajs gives its sequence numbers to other records. Brokers would drop those as duplicates.
function oneAtATime() {
  let last = Promise.resolve()
  let failure
  const refuse = (cause) => {
    throw (failure ??= new Error('An earlier send of this idempotent producer failed. Make a new producer.', { cause }))
  }
  return (send) => (last = last.then(send, refuse))
}`
