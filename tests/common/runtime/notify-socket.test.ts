import { openNotifySocket } from '../../../common/runtime/notify-socket.ts'
import { NotifyReceiver } from '../../support/notify-receiver.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()

test.each([
  ['a path', () => newPath('socket')],
  ['an abstract name', () => `@brokerkit-test-${process.pid}`],
])('sends complete messages to %s', async (_, newName) => {
  const receiver = new NotifyReceiver(newName())
  const notify = await openNotifySocket(receiver.name)
  notify('READY=1')
  notify('STOPPING=1\nSTATUS=später')
  expect(receiver.messages).toEqual(['READY=1', 'STOPPING=1\nSTATUS=später'])
  receiver.close()
})

test('names the socket and the reason if no process listens', async () => {
  const name = newPath('nobody')
  const notify = await openNotifySocket(name)
  expect(() => notify('READY=1')).toThrow(`${name}: sending failed: ENOENT (no such file or directory)`)
})

test('fails instead of waiting if the receiver does not read', async () => {
  const receiver = new NotifyReceiver(newPath('full'))
  const notify = await openNotifySocket(receiver.name)
  const fill = (): void => {
    for (let sent = 0; sent < 100_000; sent++) notify('WATCHDOG=1')
  }
  expect(fill).toThrow(/EAGAIN/)
  receiver.close()
})

test.each(['relative', `/${'x'.repeat(108)}`])('refuses %s as an address', async (name) => {
  await expect(openNotifySocket(name)).rejects.toThrow(name)
})
