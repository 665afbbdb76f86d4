/** Sets up a service that a timer starts: the files of both units, and the running timer. */
import * as commands from '../commands/units.ts'
import type { Pending } from '../plan/difference.ts'
import { render } from '../plan/render.ts'
import { unitTemplate } from '../release/unit-templates.ts'
import { lookAtFile } from './files.ts'
import type { Look, Node } from '../hosts/node.ts'
import { timerRuns } from './unit-states.ts'

/** `units` has the values for the fields of each template in systemd/, by the template's name. */
export async function lookAtTimer(
  node: Node,
  timer: string,
  units: Readonly<Record<string, Readonly<Record<string, string | number>>>>,
): Look {
  const { host } = node
  const reload = async (): Promise<void> => void (await host.run(commands.reloadUnits()))
  const [runs, ...found] = await Promise.all([
    timerRuns(node, timer),
    ...Object.entries(units).map(([unit, fields]) => {
      const text = render(unit, unitTemplate(unit), fields)
      return lookAtFile(host, {
        path: `${commands.UNIT_FOLDER}/${unit}`,
        owner: 'root:root',
        mode: '0644',
        text,
      })
    }),
  ])
  const files = found.flat().map((file) => ({ ...file, carryOut: () => file.carryOut().then(reload) }))
  if (runs) return files
  const carryOut = async (): Promise<void> => void (await host.run(commands.startTimer(timer)))
  const off: Pending = {
    kind: 'unit',
    name: timer,
    before: 'off',
    after: 'on',
    done: `started ${timer}`,
    carryOut,
  }
  return [...files, off]
}
