/** Sets up the timer that runs the checks of `doctor` on each host. */
import { CHECK_PROGRAM, CONSOLE_FILES, HOME } from '../commands/host-layout.ts'
import type { Look, Node } from '../hosts/node.ts'
import { lookAtTimer } from './timers.ts'

export const CHECK_SERVICE = 'brokerkit-check.service'
export const CHECK_TIMER = 'brokerkit-check.timer'

export function lookAtHostCheck(node: Node): Look {
  const pinned = '/run/brokerkit-check-release'
  return lookAtTimer(node, CHECK_TIMER, {
    [CHECK_SERVICE]: { home: HOME, pinned, program: CHECK_PROGRAM, settings: CONSOLE_FILES.settings },
    [CHECK_TIMER]: {},
  })
}
