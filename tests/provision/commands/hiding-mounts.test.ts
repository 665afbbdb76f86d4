/** Runs the script with real volumes. tests/hosts/moved-disks.test.ts has systemd, and types the other advice. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'

import { execa } from 'execa'

import { lookAtOwnMounts, parseOwnMounts } from '../../../provision/commands/hiding-mounts.ts'
import { BROKER_UNIT, LOG_FOLDER } from '../../../provision/commands/host-layout.ts'
import { commandLine, quote } from '../../../provision/commands/shell.ts'
import { DROP_IN_SCRIPT } from '../../../provision/steps/drop-in.ts'
import { hidesData, hidingProblems } from '../../../provision/steps/hiding-mounts.ts'
import { rsync } from '../../setup/rsync.ts'
import { ext4Disks, xfsDisks } from '../../setup/small-disks.ts'
import { both, describeWith } from '../../support/requires.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { commandsIn } from '../../support/type-advice.ts'

const newPath = tempFolder()
const FILL = {
  copy: 'cp -a home/logs/. volume',
  other: 'echo directory.id=b > volume/meta.properties',
}
const generation = (number: number, id = 'g'): string =>
  `printf '{"id":"${id}","generation":${number}}' > home/logs/generation`
const OLDER = [generation(9), FILL.copy, generation(10)]
const CURRENT = [generation(10), FILL.copy]
const BIND = 'echo "$PWD/volume $PWD/home/logs none bind" > fstab'
const MOUNT = 'mount --bind volume home/logs'
const RUNS = 'echo exit 0 > bin/systemctl'
const NODE = { id: 1, address: 'host', ssh: 'onHost' }
let folder: string

beforeEach(() => {
  folder = newPath('host')
  for (const name of ['home/logs', 'volume', 'units', 'bin'])
    mkdirSync(`${folder}/${name}`, { recursive: true })
  writeFileSync(`${folder}/home/logs/meta.properties`, 'directory.id=a\n')
  writeFileSync(`${folder}/bin/systemctl`, 'exit 3', { mode: 0o755 })
})

/** The mounts end with the shell. */
async function inOwnMounts(...lines: string[]): Promise<string> {
  return (await execa('unshare', ['--mount', 'sh', '-ec', lines.join('\n')], { cwd: folder })).stdout
}

async function lookAfter(lines: readonly string[], wrapper = '') {
  const markers = { [BROKER_UNIT]: `${folder}/home/logs/meta.properties` }
  const { argv } = lookAtOwnMounts(markers, `${folder}/fstab`, `${folder}/units`)
  const found = parseOwnMounts(
    await inOwnMounts(...lines, `PATH=$PWD/bin:$PATH ${wrapper} ${commandLine({ argv, asRoot: false })}`),
  )
  // The folder of the test may itself be on a volume.
  return found.filter(({ point }) => point.startsWith(folder))
}

function disk(type: string): string {
  return `truncate -s 300M disk; mkfs.${type} -q disk; mount disk volume; echo "$PWD/disk $PWD/home/logs ${type} loop" > fstab`
}

await describeWith(both(ext4Disks, xfsDisks), 'a mount over the records', () => {
  test.each([
    ['an empty folder', [BIND], true],
    ['a folder with a copy', [BIND, FILL.copy], false],
    ['a folder with other records', [BIND, FILL.other], true],
    ['tmpfs', ['echo "tmpfs $PWD/home/logs/ tmpfs" > fstab'], true],
    ['an empty folder on the parent', ['echo "$PWD/volume $PWD/home none bind" > fstab'], true],
    ['a mount unit', ['echo "What=$PWD/volume" > units/$(echo ${PWD#/}/home/logs | tr / -).mount'], true],
    ['a folder on a volume that is not mounted', [BIND, 'echo "LABEL=x $PWD/volume ext4" >> fstab'], false],
    ['a missing disk', ['echo "LABEL=no-such $PWD/home/logs ext4" > fstab'], false],
    ['an empty ext4', [disk('ext4'), 'umount volume'], true],
    ['ext4 with a copy', [disk('ext4'), FILL.copy, 'umount volume'], false],
    ['ext4 with other records', [disk('ext4'), FILL.other, 'umount volume'], true],
    ['an empty XFS', [disk('xfs'), 'umount volume'], true],
    ['XFS with a copy', [disk('xfs'), FILL.copy, 'umount volume'], false],
    ['XFS with a copy that is still mounted', [disk('xfs'), FILL.copy], false],
    ['a folder with an older copy', [BIND, ...OLDER], true],
    ['a folder with a current copy', [BIND, ...CURRENT], false],
    ['a folder with a newer copy', [BIND, ...CURRENT, generation(9)], false],
    ['a copy whose generations began again', [BIND, ...CURRENT, generation(11, 'h')], false],
    ['ext4 with an older copy', [disk('ext4'), ...OLDER, 'umount volume'], true],
    ['ext4 with a current copy', [disk('ext4'), ...CURRENT, 'umount volume'], false],
    ['XFS with an older copy', [disk('xfs'), ...OLDER, 'umount volume'], true],
    ['XFS with a current copy', [disk('xfs'), ...CURRENT, 'umount volume'], false],
    ['XFS with other records', [disk('xfs'), FILL.other, 'umount volume'], true],
    ['a copy while the broker runs', [BIND, ...CURRENT, RUNS], true],
    [
      'a missing disk while the broker runs',
      ['echo "LABEL=no-such $PWD/home/logs ext4" > fstab', RUNS],
      false,
    ],
    [
      'the folder itself while the broker runs',
      ['echo "$PWD/home/logs $PWD/home/logs none bind" > fstab', RUNS],
      false,
    ],
    ['a mounted older copy', [...OLDER, MOUNT], true],
    ['a mounted copy on which the broker runs', [...CURRENT, MOUNT, generation(11), RUNS], false],
    ['a mounted empty folder', [MOUNT], true],
    ['a mounted copy', [FILL.copy, MOUNT], false],
    ['a mounted folder on which the broker has begun again', [FILL.other, MOUNT], false],
    ['a mounted copy that a repair has set aside', ['mkdir volume/set-aside.1Z', MOUNT], false],
    ['a mounted empty folder over nothing', ['rm home/logs/*', MOUNT], false],
  ])('%s', async (_, lines, hides) => {
    expect((await lookAfter(lines)).map(hidesData)).toEqual([hides])
  })

  /** Resolves to what the unit's check says, and its exit code. */
  function startAfter(lines: readonly string[], service = 'logs', wrapper = ''): Promise<string> {
    const words = `refuse-hiding-mount it $PWD/home/${service} $PWD/home/logs units/${BROKER_UNIT}`
    return inOwnMounts(...lines, `${wrapper} sh -c ${quote(DROP_IN_SCRIPT)} sh ${words} 2>&1 || echo exit $?`)
  }

  const OLDER_HOME = [generation(9), 'cp -a home/. volume', generation(10), 'mount --bind volume home']

  test.each([
    ['an older copy', [...OLDER, MOUNT], 'an older copy of the records'],
    ['an older copy of the parent', OLDER_HOME, 'an older copy of the records'],
    ['an empty folder', [MOUNT], 'no records'],
    ['a new file system', ['mkdir volume/lost+found', MOUNT], 'no records'],
  ])('the unit refuses %s, and doctor has the way out', async (_, lines, has) => {
    const said = await startAfter(lines)
    expect(said).toMatch(new RegExp(`^it cannot start: the volume on \\S+ has ${has},.* doctor\nexit 1$`))
    const mounts = await lookAfter(lines.slice(-1))
    expect(hidingProblems(NODE, mounts)).toMatchObject([{ kind: 'data-hidden' }])
  })

  test.each([
    ['no volume', OLDER],
    ['a current copy', [...CURRENT, MOUNT]],
    ['a copy on which the broker has run', [...CURRENT, MOUNT, generation(11)]],
    ['a copy whose generations began again', [...CURRENT, generation(11, 'h'), MOUNT]],
    ['a copy without a generation', [FILL.copy, generation(10), MOUNT]],
    [
      'a link in the place of the generation',
      [...OLDER, 'mv volume/generation .', 'ln -s $PWD/generation volume', MOUNT],
    ],
    ['a copy that a repair has set aside', ['mkdir volume/set-aside.1Z', MOUNT]],
    ['an empty folder over nothing', ['rm home/logs/*', MOUNT]],
    [
      'a data disk of brokerkit',
      [`echo "AssertPathIsMountPoint=$PWD/home/logs" > units/${BROKER_UNIT}`, MOUNT],
    ],
  ])('the unit starts with %s', async (_, lines) => {
    expect(await startAfter(lines)).toBe('')
  })

  test('the quorum is refused only if its data is on the same volume', async () => {
    expect(await startAfter([...OLDER, MOUNT], 'quorum')).toBe('')
    expect(await startAfter(OLDER_HOME, 'quorum')).toContain('has an older copy')
  })

  test('the unit starts if it may not look below the mount', async () => {
    expect(await startAfter([...OLDER, MOUNT], 'logs', 'setpriv --bounding-set -sys_admin')).toBe('')
  })

  test.each(['ext4', 'xfs'])('a copy on %s is seen, so it causes no notice', async (type) => {
    expect(hidingProblems(NODE, await lookAfter([disk(type), FILL.copy, 'umount volume']))).toEqual([])
  })

  test('no mount, and a data disk of brokerkit, are not reported', async () => {
    expect(await lookAfter([])).toEqual([])
    const unit = `echo "AssertPathIsMountPoint=$PWD/home/logs" > units/${BROKER_UNIT}`
    expect(await lookAfter([BIND, unit])).toEqual([])
  })

  test('without the right to mount, what lies below is not known', async () => {
    const found = await lookAfter([MOUNT], 'setpriv --bounding-set -sys_admin')
    expect(found).toMatchObject([{ onVolume: 'none', below: 'unknown' }])
  })

  test('the advice for older records moves them out from below the volume', async () => {
    const [mount] = await lookAfter([FILL.other, MOUNT])
    const [problem] = hidingProblems(NODE, [{ ...mount!, point: LOG_FOLDER }])
    const advice = commandsIn(problem!)[0]!.replaceAll(LOG_FOLDER, mount!.point).replaceAll('sudo ', '')
    expect(await inOwnMounts('onHost() { sh -c "$2"; }', MOUNT, advice, 'cat home/logs/*')).toBe(
      'directory.id=b',
    )
    expect(readFileSync(`${mount!.point}.old/meta.properties`, 'utf8')).toBe('directory.id=a\n')
    expect(await lookAfter([MOUNT])).toMatchObject([{ below: 'none' }])
  })
})

await describeWith(both(ext4Disks, rsync), 'the runbook for a move to a volume', () => {
  test('its rsync finishes an earlier copy', async () => {
    const page = readFileSync(`${import.meta.dirname}/../../../docs/runbooks/disks.md`, 'utf8')
    const finish = /`sudo (rsync .*?)`/
      .exec(page)![1]!
      .replace(LOG_FOLDER, 'home/logs')
      .replace('VOLUME', 'volume')
    // A broker can truncate a segment and write it to the same size, and it removes and adds files.
    const segment = (text: string): string => `echo ${text} > home/logs/0.log; touch -d @1 home/logs/0.log`
    const later = [generation(10), segment('new'), 'mv home/logs/1.log home/logs/.2.log', 'chown 7 home/logs']
    const earlier = [BIND, generation(9), segment('old'), 'touch home/logs/1.log', FILL.copy]
    expect((await lookAfter([...earlier, ...later])).map(hidesData)).toEqual([true])
    expect((await lookAfter([finish, 'diff -r home/logs volume'])).map(hidesData)).toEqual([false])
    expect(await inOwnMounts('stat -c %u volume')).toBe('7')
  })
})
