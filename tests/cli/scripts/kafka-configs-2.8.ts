import type { Script } from '../harness/script.ts'

const configs = 'kafka-configs --zookeeper $ZOOKEEPER'
const acls = 'kafka-acls --authorizer-properties zookeeper.connect=$ZOOKEEPER'

export const script: Script = {
  withZooKeeper: true,
  cases: [
    {
      line: `${configs} --alter --entity-type topics --entity-name orders --add-config retention.ms=1000,segment.ms=600000,cleanup.policy=compact`,
      before: async ({ run }) =>
        void (await run('kafka-topics --bootstrap-server $BOOTSTRAP --create --topic orders')),
    },
    { line: `${configs} --describe --entity-type topics --entity-name orders` },
    { line: `${configs} --alter --entity-type topics --entity-name orders --delete-config flush.ms` },
    {
      line: `${configs} --alter --entity-type clients --entity-default --entity-type users --entity-name alice --add-config producer_byte_rate=1024,consumer_byte_rate=2048`,
    },
    { line: `${configs} --describe --entity-type users --entity-type clients` },
    {
      line: `${configs} --alter --entity-type users --entity-name bob --add-config 'SCRAM-SHA-256=[iterations=8192,password=secret],SCRAM-SHA-512=[password=secret]'`,
    },
    {
      line: `${configs} --alter --entity-type brokers --entity-name 1 --add-config leader.replication.throttled.rate=1000000`,
    },
    { line: `${configs} --describe --entity-type clients --entity-name absent` },
    { line: `${acls} --add --allow-principal User:alice --operation Read --topic orders` },
    { line: `${acls} --list` },
    { line: `${acls} --remove --allow-principal User:alice --operation Read --topic orders --force` },
  ],
  settings: {
    'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
    'super.users': 'User:ANONYMOUS',
  },
}
