/** What a view shows in place of its data: nothing there, not there yet, failed, not allowed. */
import type { ComponentChildren } from 'preact'

import type { Right } from '../../api/rights.ts'
import { Button } from './button.tsx'
import type { Failed } from './client.ts'
import { isMended, type Load } from './hooks.ts'
import { Icon, type IconName } from './icons.tsx'
import { clear, may, obstaclesTo } from './session.ts'
import { Text } from './text.tsx'

export type Tone = 'neutral' | 'ok' | 'info' | 'warning' | 'critical'

export const TONE_ICONS = {
  neutral: 'info',
  ok: 'ok',
  info: 'info',
  warning: 'warning',
  critical: 'error',
} as const satisfies Record<Tone, IconName>

interface EmptyProps {
  readonly icon?: IconName
  readonly title: ComponentChildren
  /** Why it is empty, and what to do. */
  readonly children?: ComponentChildren
  readonly action?: ComponentChildren
}

export function Empty({ icon = 'search', title, children, action }: EmptyProps) {
  return (
    <div class="empty">
      <span class="empty-icon">
        <Icon name={icon} />
      </span>
      <strong>{title}</strong>
      {children && <div class="muted">{children}</div>}
      {action}
    </div>
  )
}

/** It appears after a moment, so that a quick answer does not flicker. */
export function Loading({ children = 'Loading…' }: { children?: ComponentChildren }) {
  return (
    <div class="empty loading" role="status">
      <span class="spinner" />
      <span class="muted">{children}</span>
    </div>
  )
}

export function Notice({ tone = 'info', children }: { tone?: Tone; children: ComponentChildren }) {
  return (
    <div class={`notice ${tone}`} role={tone === 'critical' ? 'alert' : undefined}>
      <Icon name={TONE_ICONS[tone]} />
      <div>{children}</div>
    </div>
  )
}

/** The failure of an action, beside its form. */
export function ErrorNotice({ error }: { error: Failed | undefined }) {
  if (error === undefined) return null
  return (
    <Notice tone="critical">
      <Text value={error.message} lines max={2000} />
    </Notice>
  )
}

const FAILURES: Partial<Record<Failed['code'], readonly [IconName, string, string?]>> = {
  login: ['lock', 'This needs a login', 'Log in'],
  locked: ['lock', 'This session is read-only', 'Allow changes'],
  forbidden: ['lock', 'You may not see this'],
  missing: ['search', 'Not found'],
  network: ['error', 'No answer'],
}

/** The failure of a load, in place of the data. */
export function ErrorState({ error, retry }: { error: Failed; retry?: () => void }) {
  const [icon, title, fix] = FAILURES[error.code] ?? ['error', 'This could not be loaded']
  const click = (): void => void isMended(error).then(retry, retry)
  return (
    <div role="alert">
      <Empty
        icon={icon}
        title={title}
        action={retry && <Button onClick={click}>{fix ?? 'Try again'}</Button>}
      >
        <Text value={error.message} lines max={2000} />
      </Empty>
    </div>
  )
}

/** Shows the data of `useLoad`, or why there is none. The frame already says when the console does not answer. */
export function Loaded<Out>({
  load,
  children,
}: {
  load: Load<Out>
  children: (data: Out) => ComponentChildren
}) {
  const { data, error, reload } = load
  if (data === undefined) return error ? <ErrorState error={error} retry={reload} /> : <Loading />
  return (
    <>
      {error?.code !== 'network' && <ErrorNotice error={error} />}
      {children(data)}
    </>
  )
}

/** Shows its children to a visitor who has the right, and the Kafka login if the right (or `kafka`) needs one. */
export function Needs(props: { right: Right; kafka?: boolean; children: ComponentChildren }) {
  if (!may(props.right)) {
    return (
      <Empty icon="lock" title="You may not see this">
        You lack the permission “{props.right}” in this web UI.
      </Empty>
    )
  }
  if (!obstaclesTo(props.kafka ? 'messages' : props.right).login) return <>{props.children}</>
  const logIn = (
    <Button kind="primary" onClick={() => void clear({ login: true, lock: false })}>
      Log in to Kafka
    </Button>
  )
  return (
    <Empty icon="lock" title="This needs a Kafka user" action={logIn}>
      The console asks the brokers in your name, so the cluster’s ACLs apply.
    </Empty>
  )
}
