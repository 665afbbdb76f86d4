import { ADMIN, saslSettings } from '../../support/logins.ts'
import type { Script } from '../harness/script.ts'

const tokens = 'kafka-delegation-tokens --bootstrap-server $BOOTSTRAP --command-config $DIR/admin.properties'

export const script: Script = {
  // The listener is optional, because the harness does not log in.
  settings: {
    ...saslSettings(),
    'security.optional.listeners': 'PLAINTEXT',
    'delegation.token.secret.key': 'secret',
  },
  files: {
    'admin.properties': `security.protocol=SASL_PLAINTEXT
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \\
  username="${ADMIN.user}" password="${ADMIN.password}";
`,
  },
  normalise: (text) =>
    text
      .replaceAll(/^\S+ \S{86}==/gm, 'ID HMAC')
      .replaceAll(/(?<=tokenId : )\S+/g, 'ID')
      .replaceAll(/\d{4}-\d\d-\d\dT\d\d:\d\d/g, 'MINUTE'),
  cases: [
    { line: `${tokens} --describe` },
    {
      line: `${tokens} --create --max-life-time-period -1 --owner-principal User:alice --renewer-principal User:bob --renewer-principal User:carol`,
    },
    { line: `${tokens} --describe --owner-principal User:alice` },
    { line: `${tokens} --renew --renew-time-period -1 --hmac AAAA` },
    { line: `${tokens} --expire --hmac AAAA` },
  ],
}
