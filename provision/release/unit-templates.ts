/** Reads the templates of the units from this checkout, or from the release that this file belongs to. */
import { readFileSync } from 'node:fs'
import path from 'node:path'

import { BROKER_UNIT, QUORUM_UNIT, type UnitTexts } from '../commands/host-layout.ts'

const ROOT = path.resolve(import.meta.dirname, '../..')

/** Leaves out the comments. They reach neither a release nor a host, so a reworded one restarts nothing. */
export function unitTemplate(unit: string, root = ROOT): string {
  const text = readFileSync(path.join(root, 'systemd', unit), 'utf8')
  return text.replaceAll(/^#.*\n/gm, '').trimStart()
}

export function unitTemplates(): UnitTexts {
  return { [QUORUM_UNIT]: unitTemplate(QUORUM_UNIT), [BROKER_UNIT]: unitTemplate(BROKER_UNIT) }
}
