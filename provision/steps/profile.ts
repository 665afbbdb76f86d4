/** The text that login shells read: it puts Kafka's tools on the path of kafka, and shows other users the way to them. */
import { TOOLS_FOLDER, USER } from '../commands/host-layout.ts'

/** The tools that people type first, without "kafka-". */
const TOOLS = `acls broker-api-versions cluster configs console-consumer console-producer consumer-groups consumer-perf-test
delete-records dump-log get-offsets groups leader-election log-dirs metadata-quorum producer-perf-test reassign-partitions topics
transactions`

/** Only kafka may read the tools and the broker's certificate, with which they log in. */
export const PROFILE = `# Written by brokerkit.
if [ "$(id -un)" = ${USER} ]; then
  PATH="$PATH:${TOOLS_FOLDER}"
else
  brokerkit_hint() {
    echo "$1 runs as the user ${USER} on this host. First type: sudo -iu ${USER}" >&2
    return 127
  }
  for brokerkit_tool in ${TOOLS.replaceAll('\n', ' \\\n    ')}; do
    for brokerkit_name in "kafka-$brokerkit_tool" "kafka-$brokerkit_tool.sh"; do
      command -v "$brokerkit_name" > /dev/null || alias "$brokerkit_name=brokerkit_hint $brokerkit_name"
    done
  done
  unset brokerkit_tool brokerkit_name
fi
`
