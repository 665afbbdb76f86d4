/** Checks the table's columns of the earlier releases. */
import { unpackFormerRelease } from '../../support/former-release.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { Scene } from './scene.ts'
import { runShape, SHAPES } from './shapes.ts'

const scene = new Scene()
const newPath = tempFolder()

describe.each([
  ['0.2', '1ca2807'],
  ['0.3', '632c876d'],
  ['0.4', 'f7c6d63b'],
  // The contract is closed, so this column must stay that of 0.5.0.
  ['today', '0.5.0'],
] as const)('column %s, release %s', (version, release) => {
  const folder = newPath(release)
  beforeAll(() => unpackFormerRelease(folder, release))

  test.each(SHAPES)('$loop; $event', async (shape) => {
    expect((await runShape(scene, shape, folder)).outcome).toBe(shape[version])
  })
})
