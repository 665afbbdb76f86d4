/** Keeps a cluster with several issuers from going to a release that knows only one, and no teams. */
import { ProvisionError } from '../operator/provision-error.ts'

export function lacksSignOn(release: string): ProvisionError {
  return new ProvisionError(
    `release ${release} has no single sign-on, so its brokers would not start with oauth as a list. Nothing was changed.\n` +
      'To use that release, first remove teams from cluster.yaml, remove oauth or write it as one mapping, and apply that with the present release. ' +
      'People then need Kafka passwords for the web UI.',
  )
}
