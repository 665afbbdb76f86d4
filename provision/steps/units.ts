/** Installs and enables the units of a node. The host's own systemd first verifies them. */
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'

import * as commands from '../commands/units.ts'
import type { Pending } from '../plan/difference.ts'
import { CommandFailed, HostError } from '../ssh/host-errors.ts'
import type { Unit } from '../commands/host-layout.ts'
import type { NodePlan } from '../plan/plan.ts'
import { lookAtFile, type WantedFile } from './files.ts'
import type { Look, Node } from '../hosts/node.ts'
import { UNITS, type UnitStates } from './unit-states.ts'

export async function lookAtUnits(node: Node, plan: NodePlan, asked: Promise<UnitStates>): Look {
  const { host } = node
  const texts = UNITS.map((unit) => lookAtFile(host, unitFile(plan, unit)))
  const [states, ...looks] = await Promise.all([asked, ...texts])
  const reload = async (): Promise<void> => void (await host.run(commands.reloadUnits()))
  const files: Pending[] = []
  const rest: Pending[] = []
  for (const [index, unit] of UNITS.entries()) {
    const found = looks[index]!
    files.push(
      ...found.map((file) => ({
        ...file,
        withRestart: unit,
        carryOut: () => file.carryOut().then(reload),
      })),
    )
    const state = states[unit]
    if (found.length === 0 && state.needsReload) {
      const done = `reloaded ${unit} in systemd`
      const [before, after] = ['an older version is loaded', 'the current version is loaded']
      rest.push({ kind: 'unit', name: unit, before, after, done, withRestart: unit, carryOut: reload })
    }
    if (state.enabled) continue
    const carryOut = async (): Promise<void> => void (await host.run(commands.enableUnits([unit])))
    const [before, after] = ['disabled', 'enabled']
    rest.push({ kind: 'unit', name: unit, before, after, done: `enabled ${unit}`, carryOut })
  }
  if (files.length > 0) await verifyUnits(node, plan)
  return [...files, ...rest]
}

function unitFile(plan: NodePlan, unit: Unit): WantedFile {
  return { path: unitFileOf(unit), owner: 'root:root', mode: '0644', text: plan.units[unit] }
}

/** The path of a unit's file. */
export function unitFileOf(unit: Unit): string {
  return `${commands.UNIT_FOLDER}/${unit}`
}

/** Throws if this host's systemd would not load the units as intended. */
async function verifyUnits({ host }: Node, plan: NodePlan): Promise<void> {
  const { default: tar } = await import('tar-stream')
  const pack = tar.pack()
  for (const unit of UNITS) pack.entry({ name: unit }, plan.units[unit])
  pack.finalize()
  try {
    await host.run(commands.verifyUnits(UNITS), { stdin: await buffer(Readable.from(pack)) })
  } catch (error) {
    if (!(error instanceof CommandFailed)) throw error
    const complaints = error.output.stdout.trim() || error.output.stderr.trim()
    throw new HostError(
      `${host.name}: its systemd does not accept the units:\n  ${complaints.replaceAll('\n', '\n  ')}`,
    )
  }
}
