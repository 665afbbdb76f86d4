import { CANARY_CLIENT } from './canary.ts'

const OWN_CLIENT = new RegExp(String.raw`^(broker-\d+(-watch)?|brokerkit-probe|${CANARY_CLIENT})$`)

/** Whether this is the Kafka user or client id of a service that provisioning runs on the nodes. */
export function isService(name: string): boolean {
  return /^brokerkit-(console|connect|schemas|mirror)$/.test(name)
}

/** Whether a client calls itself a broker, one of our probes, or a service. */
export function isOwnClient(clientId: string, user: string): boolean {
  return OWN_CLIENT.test(clientId) || isService(clientId) || isService(user)
}
