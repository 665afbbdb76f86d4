/**
 * The files that start the tools, and their entries in package.json. Each of Kafka's script names has three:
 *
 *   bin/NAME.sh            for a checkout, a host, and npm's command NAME.sh; it needs no Node on the path
 *   bin/windows/NAME.bat   the same for cmd.exe
 *   bin/npm/NAME.cjs       npm's command NAME; Windows has no sh, and npm's wrappers there do not pass on the name that was typed
 */
import { ABSENT_TOOLS, toolNames } from '../cli/names.ts'

const WRITTEN = 'npm run generate writes this file.'

function scriptNames(): string[] {
  return [...new Set([...toolNames(), ...Object.keys(ABSENT_TOOLS)])].toSorted()
}

/** The text of each file, by its path. */
export function launchers(): Record<string, string> {
  return Object.fromEntries(
    scriptNames().flatMap((name) => [
      [
        `bin/${name}.sh`,
        `#!/bin/sh\n# ${WRITTEN}\nscript=$(readlink -f -- "$0")\n. "\${script%/bin/*}/packaging/launch.sh"\n` +
          `launch "\${script%/bin/*}" ${name} "$@"\n`,
      ],
      [`bin/windows/${name}.bat`, `@rem ${WRITTEN}\r\n@"%~dp0..\\..\\packaging\\launch.bat" ${name} %*\r\n`],
      [
        `bin/npm/${name}.cjs`,
        `#!/usr/bin/env node\n// ${WRITTEN}\n` +
          `require('../../packaging/brokerkit.cjs').launch(['${name}', ...process.argv.slice(2)])\n`,
      ],
    ]),
  )
}

/** The field `bin` of package.json. */
export function commands(): Record<string, string> {
  const tools = scriptNames().flatMap((name) => [
    [name, `bin/npm/${name}.cjs`],
    [`${name}.sh`, `bin/${name}.sh`],
  ])
  return { brokerkit: 'packaging/brokerkit.cjs', ...Object.fromEntries(tools) }
}
