import type { Script } from '../harness/script.ts'

const TOOL = 'kafka-verifiable-producer --bootstrap-server $BOOTSTRAP'

export const script: Script = {
  files: { 'small.properties': 'max.request.size=80\n' },
  normalise: (text) => text.replaceAll(/(?<="avg_throughput":)[\d.]+/g, 'RATE'),
  cases: [
    {
      line: `${TOOL} --topic t --max-messages 3 --repeating-keys 2 --value-prefix 7 --throughput 100`,
      // Without retries, a record fails if the new topic's leader is not ready.
      before: async ({ run }) =>
        void (await run('kafka-console-producer --bootstrap-server $BOOTSTRAP --topic t', 'x')),
    },
    { line: `${TOOL} --topic t --max-mess 1 --acks 1 --message-create-time 1000` },
    { line: `${TOOL} --topic t --max-messages 1 --producer.config $DIR/small.properties` },
    {
      line: `${TOOL} --topic t --acks 2`,
      differs: { stderr: "Kafka's tool begins with its usage, and ours with what is wrong." },
    },
  ],
}
