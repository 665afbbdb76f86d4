/** Turns the guard against earlier kits on and off. systemd/kit-guard.service says how it works. */
import { readFile } from 'node:fs/promises'
import path from 'node:path'

import { asRoot, script } from '../commands/shell.ts'
import { UNIT_FOLDER } from '../commands/units.ts'
import type { Node } from '../hosts/node.ts'

export const GUARD_UNIT = 'kit-guard.service'
const GUARD_FILE = `${UNIT_FOLDER}/${GUARD_UNIT}`

/** Changes nothing on a host that is guarded. */
export async function guard({ host }: Node): Promise<void> {
  const stdin = await readFile(path.resolve(import.meta.dirname, '../../systemd', GUARD_UNIT), 'utf8')
  const install = script(
    `text=$(cat)
if [ "$text" != "$(cat "$1" 2>/dev/null)" ]; then
  printf '%s\\n' "$text" > "$1.new"; sync "$1.new"; mv -fT "$1.new" "$1"; systemctl daemon-reload
fi
systemctl is-enabled --quiet "$2" && systemctl is-active --quiet "$2" || systemctl enable --quiet --now "$2"`,
    GUARD_FILE,
    GUARD_UNIT,
  )
  await host.run(asRoot(install), { stdin })
}

export async function liftGuard({ host }: Node): Promise<void> {
  const remove = script(
    `[ -e "$1" ] || exit 0; systemctl disable --quiet --now "$2"; rm "$1"; systemctl daemon-reload`,
    GUARD_FILE,
    GUARD_UNIT,
  )
  await host.run(asRoot(remove))
}
