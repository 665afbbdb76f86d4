/** What one part of the console needs to run without the others. */
import type { Context } from '../../console/parts.ts'
import type { ConsoleSettings } from '../../console/settings.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { recordingLogger } from './recording-logger.ts'

export function partContext(
  given: Partial<Omit<Context, 'settings'>> & { settings?: Partial<ConsoleSettings> },
): Context {
  return {
    secrets: { key: 'not used' },
    kafka: { bootstrap: [] },
    clock: systemClock,
    logger: recordingLogger().logger,
    ...given,
    settings: {
      name: 'test',
      place: 'other',
      kafka: {},
      visitorsLogIn: false,
      web: {
        host: '127.0.0.1',
        port: 0,
        path: '/',
        names: [],
        accounts: [],
        allowChanges: false,
        allowExport: false,
      },
      nodes: [],
      managedUsers: [],
      alerts: { channels: {}, rules: {} },
      stateFolder: '/nonexistent',
      ...given.settings,
    },
  }
}
