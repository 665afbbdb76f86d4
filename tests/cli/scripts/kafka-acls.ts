import type { Script } from '../harness/script.ts'

const acls = 'kafka-acls --bootstrap-server $BOOTSTRAP'

/** The order of Kafka's lines depends on the addresses of objects in its JVM. */
const anyOrder = true

export const script: Script = {
  settings: {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
  },
  // Only the first entry of a list has a blank before it. Our tool prints no stack trace.
  normalise: (text) => text.replaceAll('\n \t', '\n\t').replace(/\n\tat [^]*/, '\n'),
  cases: [
    { line: `${acls} --add --allow-principal User:alice --operation read --topic orders` },
    {
      line: `${acls} --add --allow-principal User:alice --operation Read --operation DescribeConfigs --topic orders`,
    },
    { line: `${acls} --list`, anyOrder },
    {
      line: `${acls} --add --allow-principal User:bob --producer --idempotent --consumer --topic orders --group readers --transactional-id pay`,
      anyOrder,
    },
    {
      line: `${acls} --add --allow-principal 'User:*' --deny-principal User:eve --deny-host 10.0.0.1 --deny-host 10.0.0.2 --topic ord --resource-pattern-type PREFIXED`,
      anyOrder,
    },
    { line: `${acls} --add --allow-principal User:alice --operation CreateTokens --user-principal User:bob` },
    { line: `${acls} --list --topic orders --resource-pattern-type match`, anyOrder },
    { line: `${acls} --list --cluster --principal User:bob` },
    { line: `${acls} --remove --force --allow-principal User:bob --consumer --topic orders --group readers` },
    { line: `${acls} --remove --force --topic ord --resource-pattern-type any` },
    { line: `${acls} --add --allow-principal alice --topic orders` },
    { line: `${acls} --add --allow-principal User:alice --topic ''` },
    { line: `${acls} --add --topic orders` },
    { line: `${acls} --add --allow-principal User:alice` },
    { line: `${acls} --add --allow-principal User:alice --consumer --topic orders` },
    { line: `${acls} --add --allow-principal User:alice --topic orders --resource-pattern-type match` },
  ],
}
