import type { ComponentChildren } from 'preact'

import type { Right } from '../../api/rights.ts'
import { type Acl, useAllows } from './acls.tsx'
import { Icon, type IconName } from './icons.tsx'
import { may, permit } from './session.ts'

export interface ButtonProps {
  readonly children?: ComponentChildren
  readonly kind?: 'plain' | 'primary' | 'danger' | 'quiet'
  readonly icon?: IconName
  /** The name of a button that has only an icon, or whose text needs its row to be understood. */
  readonly label?: string
  readonly small?: boolean
  /** Without this right there is no button. A click first leads through "allow changes" and the Kafka login. */
  readonly right?: Right
  /** Without this ACL there is no button. Some rights have a default. */
  readonly acl?: Acl | undefined
  readonly onClick?: () => void
  readonly submit?: boolean
  readonly disabled?: boolean
  readonly busy?: boolean
}

const USUAL_ACLS: Partial<Record<Right, Acl>> = {
  produce: 'Topic write',
  offsets: 'Group read',
  moves: 'Cluster alter',
  access: 'Cluster alter',
}

export function Button(props: ButtonProps) {
  const { children, kind = 'plain', icon, label, right, onClick, busy = false } = props
  const allows = useAllows()
  const acl = props.acl ?? (right && USUAL_ACLS[right])
  if ((right && !may(right)) || (acl && !allows(acl))) return null
  const click = (event: Event): void => {
    // A busy button is not disabled, because it would lose the focus.
    if (busy) event.preventDefault()
    else if (right === undefined) onClick?.()
    else void permit(right).then((isPermitted) => isPermitted && onClick?.())
  }
  return (
    <button
      type={props.submit ? 'submit' : 'button'}
      class={`button ${kind}${props.small ? ' small' : ''}${children === undefined ? ' square' : ''}`}
      aria-label={label}
      title={label}
      aria-busy={busy}
      disabled={props.disabled}
      onClick={click}
    >
      {busy ? <span class="spinner" /> : icon && <Icon name={icon} />}
      {children}
    </button>
  )
}
