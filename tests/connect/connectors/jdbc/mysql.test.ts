import { mysql } from '../../../setup/mysql.ts'
import { startMariadb } from '../../../support/mariadb.ts'
import { describeWith } from '../../../support/requires.ts'
import { lateRowCases } from './late-row-cases.ts'
import { migrationCases } from './migration-cases.ts'
import { Scene } from './scene.ts'
import { sourceCases } from './source-cases.ts'

await describeWith(mysql, 'JDBC with MySQL', (programs) => {
  const scene = new Scene(() => startMariadb(programs))
  sourceCases(scene)
  lateRowCases(scene)
  migrationCases(scene)
})
