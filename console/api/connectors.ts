/** The connectors that the nodes run. */
import type { ConnectStatus } from '../../diagnosis/connect-problems.ts'
import { call, type NoInput } from './call.ts'

export const getConnectors = call<NoInput, ConnectStatus>('connectors.get', 'view')
export const steerConnector = call<{ name: string; action: 'pause' | 'resume' | 'restart' }, null>(
  'connector.steer',
  'connectors',
)
