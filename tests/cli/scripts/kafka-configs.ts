import type { Script } from '../harness/script.ts'

const describe = 'kafka-configs --bootstrap-server $BOOTSTRAP --describe'
const alter = 'kafka-configs --bootstrap-server $BOOTSTRAP --alter'

export const script: Script = {
  // Kafka's tool has met Kafka's defaults.
  normalise: (text) =>
    text
      .replaceAll('delete.retention.ms=604800000', 'delete.retention.ms=86400000')
      .replaceAll(/(flush(\.interval)?\.messages)=1\b/g, '$1=9223372036854775807'),
  files: { 'topic.properties': 'segment.ms = 600000\r\ncleanup.policy=compact\r\n' },
  cases: [
    {
      line: `${alter} --entity-type topics --entity-name orders --add-config 'retention.ms=1000, cleanup.policy=[compact,delete]'`,
      async before({ run }) {
        for (const topic of ['orders', 'payments', 'a.b'])
          await run(`kafka-topics --bootstrap-server $BOOTSTRAP --create --topic ${topic}`)
      },
    },
    {
      line: `${alter} --topic orders --add-config-file $DIR/topic.properties --delete-config retention.ms,flush.ms`,
    },
    { line: `${describe} --entity-type topics` },
    { line: `${describe} --topic orders --all` },
    { line: `${describe} --topic absent` },
    { line: `${describe} --topic 'with blank'` },
    { line: `${alter} --topic absent --add-config retention.ms=1` },
    { line: `${alter} --topic orders --add-config retention.ms=soon` },
    { line: `${alter} --topic orders --add-config cleanup.policy=compact,delete` },
    { line: `${alter} --topic orders` },
    { line: `${alter} --entity-type brokers --entity-default --add-config log.retention.ms=3600000` },
    { line: `${alter} --broker 1 --add-config log.retention.ms=7200000` },
    { line: `${describe} --entity-type brokers` },
    { line: `${describe} --broker 7` },
    { line: `${describe} --broker one` },
    { line: `${alter} --broker-logger 1 --add-config no.such.logger=DEBUG` },
    { line: `${alter} --broker-logger 1 --add-config root=DEBUG` },
    { line: `${describe} --broker-logger 1` },
    { line: `${alter} --broker-logger 1 --add-config root=INFO` },
    { line: `${alter} --group readers --add-config consumer.session.timeout.ms=50000` },
    { line: `${describe} --entity-type groups` },
    { line: `${describe} --group absent` },
    {
      line: `${alter} --user alice --add-config producer_byte_rate=10485760,consumer_byte_rate=2048,request_percentage=12.5`,
    },
    {
      line: `${alter} --entity-type users --entity-name alice --entity-type clients --entity-default --add-config producer_byte_rate=1`,
    },
    { line: `${alter} --user-defaults --add-config consumer_byte_rate=4096` },
    { line: `${alter} --user alice --add-config 'SCRAM-SHA-256=[iterations=8192,password=a,b=c]'` },
    { line: `${alter} --user bob --add-config 'SCRAM-SHA-512=[password=secret]'` },
    { line: `${describe} --entity-type users` },
    { line: `${describe} --entity-type clients --entity-type users` },
    { line: `${describe} --user nobody` },
    { line: `${alter} --user bob --delete-config SCRAM-SHA-512` },
    { line: `${alter} --user bob --delete-config SCRAM-SHA-512` },
    { line: `${alter} --user bob --add-config 'SCRAM-SHA-256=[password=secret],producer_byte_rate=1'` },
    {
      line: `${alter} --user bob --add-config 'SCRAM-SHA-256=[pasword=secret]'`,
      differs: { stderr: "Kafka's tool prints the password." },
    },
    { line: `${alter} --user bob --add-config retention.ms=1` },
    { line: `${alter} --client app --delete-config retention.ms` },
    { line: `${alter} --client app --delete-config producer_byte_rate` },
    { line: `${alter} --ip 10.1.2.3 --add-config connection_creation_rate=50` },
    { line: `${describe} --entity-type ips` },
    { line: `${describe} --entity-type tables` },
    { line: 'kafka-configs --describe --topic orders' },
  ],
}
