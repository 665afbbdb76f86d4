/** What all dialogs with a preview share. The preview follows the form, and the main button works only while they agree. */
import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'

import type { Call } from '../../api/call.ts'
import type { Difference, Remark } from '../../api/changes.ts'
import type { ButtonProps } from '../kit/button.tsx'
import {
  asFailed,
  Button,
  Command,
  ErrorNotice,
  type Failed,
  Icon,
  Loading,
  Notice,
  Text,
  useLoad,
} from '../kit/index.ts'
import { Value } from './value.tsx'

export interface Closing {
  readonly onClose: () => void
}

/** A button, and the dialog that it opens. */
export function Opener(props: ButtonProps & { dialog: (onClose: () => void) => ComponentChildren }) {
  const [isOpen, setOpen] = useState(false)
  return (
    <>
      <Button {...props} onClick={() => setOpen(true)} />
      {isOpen && props.dialog(() => setOpen(false))}
    </>
  )
}

export interface Previewed<Out> {
  /** The preview of what the form says now. */
  readonly data: Out | undefined
  /** While the next preview loads, this is the last one. */
  readonly shown: Out | undefined
  readonly error: Failed | undefined
  readonly isWanted: boolean
  readonly reload: () => void
  /** Awaits the change. If the preview was out of date, it is loaded again. */
  readonly confirm: (change: Promise<unknown>) => Promise<void>
}

const TYPING_MS = 250

/** `input` is null while the form is incomplete. */
export function usePreview<In, Out>(call: Call<In, Out>, input: In | null): Previewed<Out> {
  const key = JSON.stringify(input)
  const [settled, setSettled] = useState({ key, input })
  useEffect(() => {
    const timer = setTimeout(() => setSettled({ key, input }), TYPING_MS)
    return () => clearTimeout(timer)
  }, [key])
  const load = useLoad(call, settled.input)
  const error = settled.key === key ? load.error : undefined
  const data = settled.key === key && error === undefined ? load.data : undefined
  const last = useRef(data)
  last.current = input === null || error ? undefined : (data ?? last.current)
  const confirm = async (change: Promise<unknown>): Promise<void> => {
    try {
      await change
    } catch (failure) {
      if (['changed', 'busy'].includes(asFailed(failure).code)) load.reload()
      throw failure
    }
  }
  return { data, shown: last.current, error, isWanted: input !== null, reload: load.reload, confirm }
}

interface PreviewProps<Out> {
  readonly of: Previewed<Out>
  /** What the form still lacks. */
  readonly lacks?: string
  readonly children: (data: Out) => ComponentChildren
}

export function Preview<Out extends { readonly remarks: readonly Remark[] }>(props: PreviewProps<Out>) {
  const { data, shown, error, isWanted } = props.of
  return (
    <section class="preview stack" aria-label="Preview" aria-busy={isWanted && !data && !error}>
      <ErrorNotice error={error} />
      {!isWanted && <p class="muted">{props.lacks}</p>}
      {isWanted && !shown && !error && <Loading>Asking the brokers…</Loading>}
      {shown && <Remarks remarks={shown.remarks} />}
      {shown && props.children(shown)}
    </section>
  )
}

const TONES = { danger: 'critical', warning: 'warning', note: 'info' } as const

function Remarks({ remarks }: { remarks: readonly Remark[] }) {
  return (
    <>
      {remarks.map(({ level, text, code }) => (
        <Notice tone={TONES[level]}>
          <div class="stack">
            <Text value={text} max={1000} />
            {code && <Command text={code} />}
          </div>
        </Notice>
      ))}
    </>
  )
}

export function Diff({ differences }: { differences: readonly Difference[] }) {
  return (
    <dl class="diff">
      {differences.map(({ name, before, after, isDefault }) => (
        <div>
          <dt>
            <Text value={name} mono />
          </dt>
          <dd>
            {before !== null && (
              <>
                <del>
                  <Value name={name} value={before} />
                </del>
                <Icon name="arrow" />
              </>
            )}
            {after !== null && (
              <ins>
                <Value name={name} value={after} />
              </ins>
            )}
            {isDefault && <span class="muted">default</span>}
          </dd>
        </div>
      ))}
    </dl>
  )
}
