/** Provides access to the topics of the measured servers. */
import { WireClient } from '../tests/support/wire-client.ts'

/** Runs `action` with a client for topics, and closes the client afterwards. */
export async function withTopics<T>(
  bootstrap: string | readonly string[],
  action: (client: WireClient) => Promise<T>,
): Promise<T> {
  const client = new WireClient([bootstrap].flat())
  try {
    return await action(client)
  } finally {
    await client.close()
  }
}
