/** A table of any length. All rows have one height, so only the rows in sight are drawn. */
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'

import { Button } from './button.tsx'
import { count } from './format.ts'
import { Icon } from './icons.tsx'
import { isNarrow } from './preferences.ts'
import { go, param, setParams } from './router.ts'
import { filtered, sorted, type SortValue } from './rows.ts'
import { Empty } from './states.tsx'
import { visible } from './text.tsx'

export interface Column<Row> {
  readonly title: string
  readonly cell: (row: Row) => ComponentChildren
  /** Makes the column sortable. It must depend only on the row. */
  readonly sort?: (row: Row) => SortValue
  /** In pixels. Columns without a width share the rest. */
  readonly width?: number
  /** Aligned right, and sorted with the largest first. */
  readonly numeric?: boolean
  /** Left out on a narrow screen. */
  readonly optional?: boolean
  /** On a narrow screen, the cell goes into a second line of the first column. A function gives other content for that line. */
  readonly below?: true | ((row: Row) => ComponentChildren)
  /** Explains the title. */
  readonly hint?: string
}

export interface TableProps<Row> {
  /** What the rows are, in the plural: "topics". */
  readonly label: string
  readonly rows: readonly Row[]
  readonly columns: readonly Column<Row>[]
  readonly rowKey: (row: Row) => string | number
  /** Where a row leads. The first cell becomes the link. */
  readonly href?: (row: Row) => string
  /** In place of `href`. The first cell becomes the button. */
  readonly onOpen?: (row: Row) => void
  /** Adds a filter, which looks in this text. */
  readonly filter?: (row: Row) => string
  /** Keeps filter and sorting in the address, as `filter` and `sort` after this prefix. Use '' for a view's main table. */
  readonly address?: string
  /** Beside the filter. */
  readonly tools?: ComponentChildren
  readonly empty?: ComponentChildren
  /** The table scrolls if it has more rows. Without it, the table may be as high as the window. */
  readonly maxRows?: number
}

/** This must equal `--row` in the stylesheet. */
const ROW_PX = 36
const TWO_LINES_PX = 56
const SPARE_ROWS = 8
const LEAST_COLUMN_PX = 150
const LEAST_NARROW_COLUMN_PX = 96

export function Table<Row>(props: TableProps<Row>) {
  const { label, rows, href, onOpen } = props
  const [filter, setFilter] = useChoice(props.address, 'filter')
  const [sort, setSort] = useChoice(props.address, 'sort')
  const [top, setTop] = useState(0)
  const [active, setActive] = useState(0)
  const scroller = useRef<HTMLDivElement>(null)
  const wantsFocus = useRef(false)

  const isDown = sort.startsWith('-')
  const sortedBy = props.columns.find((column) => nameOf(column) === sort.slice(Number(isDown)))
  const ordered = useMemo(() => (sortedBy?.sort ? sorted(rows, sortedBy.sort, isDown) : rows), [rows, sort])
  const shown = useMemo(
    () => (props.filter ? filtered(ordered, props.filter, filter) : ordered),
    [ordered, filter],
  )

  const columns = props.columns.filter((column) => !(isNarrow.value && (column.optional || column.below)))
  const lower = isNarrow.value ? props.columns.filter(({ below }) => below) : []
  const rowPx = lower.length > 0 ? TWO_LINES_PX : ROW_PX
  const leastPx = isNarrow.value ? LEAST_NARROW_COLUMN_PX : LEAST_COLUMN_PX
  const inSight = props.maxRows ?? Math.ceil(Math.max(innerHeight, screen.height) / rowPx)
  const first = Math.max(0, Math.min(top, shown.length - inSight) - SPARE_ROWS)
  const drawn = shown.slice(first, first + inSight + 2 * SPARE_ROWS)
  const tabStop = active >= first && active < first + drawn.length ? active : Math.min(top, shown.length - 1)

  useLayoutEffect(() => {
    scroller.current?.scrollTo({ top: 0 })
    setTop(0)
    setActive(0)
  }, [filter, sort])
  useLayoutEffect(() => {
    if (wantsFocus.current) scroller.current?.querySelector<HTMLElement>('.opener[tabindex="0"]')?.focus()
    wantsFocus.current = false
  })

  const open = (row: Row | undefined): void => {
    if (row !== undefined && href) go(href(row))
    else if (row !== undefined) onOpen?.(row)
  }
  const focusRow = (wanted: number): void => {
    const box = scroller.current
    if (box === null) return
    const index = Math.max(0, Math.min(shown.length - 1, wanted))
    box.scrollTop = Math.min(index * rowPx, Math.max(box.scrollTop, (index + 2) * rowPx - box.clientHeight))
    const opener = box.querySelector<HTMLElement>(`[aria-rowindex="${index + 2}"] .opener`)
    opener?.focus()
    wantsFocus.current = opener === null
    setTop(Math.floor(box.scrollTop / rowPx))
    setActive(index)
  }
  const onRowKey = (event: KeyboardEvent, index: number): void => {
    const page = Math.floor(scroller.current!.clientHeight / rowPx) - 2
    const steps = { ArrowDown: 1, ArrowUp: -1, PageDown: page, PageUp: -page, Home: -Infinity, End: Infinity }
    if (!Object.hasOwn(steps, event.key)) return
    event.preventDefault()
    focusRow(index + steps[event.key as keyof typeof steps])
  }
  const onFilterKey = (event: KeyboardEvent): void => {
    if (event.key === 'Enter') open(shown.find((row) => props.rowKey(row) === filter.trim()) ?? shown[0])
    else if (event.key === 'ArrowDown') focusRow(0)
    else if (event.key === 'Escape' && filter !== '') setFilter('')
    else return
    event.preventDefault()
  }
  const onRowClick = (event: MouseEvent, row: Row): void => {
    const isOwn =
      (event.target as Element).closest('a, button, input, label, select, dialog, tr')?.tagName === 'TR'
    if (isOwn && getSelection()?.isCollapsed !== false) open(row)
  }
  const opener = (row: Row, index: number, content: ComponentChildren) => {
    const shared = {
      class: 'opener',
      tabIndex: index === tabStop ? 0 : -1,
      onKeyDown: (event: KeyboardEvent) => onRowKey(event, index),
    }
    if (href)
      return (
        <a {...shared} href={href(row)}>
          {content}
        </a>
      )
    if (onOpen)
      return (
        <button {...shared} type="button" onClick={() => onOpen(row)}>
          {content}
        </button>
      )
    return content
  }

  return (
    <div class="table">
      {(props.filter || props.tools) && (
        <div class="table-tools">
          {props.filter && (
            <label class="filter">
              <Icon name="search" />
              <input
                type="search"
                aria-label={`Filter ${label}`}
                placeholder={`Filter ${label}`}
                spellcheck={false}
                value={filter}
                onInput={(event) => setFilter(event.currentTarget.value)}
                onKeyDown={onFilterKey}
              />
              <kbd aria-hidden="true">/</kbd>
            </label>
          )}
          {props.tools}
          <span class="table-count" aria-live={filter === '' ? 'off' : 'polite'}>
            {rows.length > 1 && shown.length < rows.length && `${count(shown.length)} of `}
            {rows.length > 1 && `${count(rows.length)} ${label}`}
          </span>
        </div>
      )}
      {rows.length === 0 && (props.empty ?? <Empty title={`No ${label}`} />)}
      {rows.length > 0 && shown.length === 0 && (
        <Empty
          title={`No ${label} match “${visible(filter, 60)}”`}
          action={<Button onClick={() => setFilter('')}>Clear the filter</Button>}
        >
          The filter looks for each of its words.
        </Empty>
      )}
      {shown.length > 0 && (
        <div
          ref={scroller}
          class="table-scroll"
          role="group"
          aria-label={`Table of ${label}`}
          tabIndex={href || onOpen ? undefined : 0}
          style={props.maxRows ? { maxHeight: `${(props.maxRows + 1.5) * rowPx}px` } : {}}
          onScroll={(event) => setTop(Math.floor(event.currentTarget.scrollTop / rowPx))}
        >
          <table
            aria-label={label}
            aria-rowcount={shown.length + 1}
            style={{
              minWidth: `${columns.reduce((sum, { width }) => sum + (width ?? leastPx), 0)}px`,
            }}
          >
            <thead>
              <tr aria-rowindex={1}>
                {columns.map((column) => (
                  <Heading column={column} isDown={column === sortedBy ? isDown : null} onSort={setSort} />
                ))}
              </tr>
            </thead>
            <tbody class={href || onOpen ? 'opens' : undefined} style={{ '--row': `${rowPx}px` }}>
              <Gap key="gap above" px={first * rowPx} />
              {drawn.map((row, offset) => (
                <tr
                  key={props.rowKey(row)}
                  aria-rowindex={first + offset + 2}
                  onClick={(event) => onRowClick(event, row)}
                >
                  {columns.map((column, place) => (
                    <td class={column.numeric ? 'numeric' : undefined}>
                      {place === 0 ? opener(row, first + offset, column.cell(row)) : column.cell(row)}
                      {place === 0 && lower.length > 0 && (
                        <div class="below">
                          {lower.map(({ below, cell }) => (
                            <span>{below === true ? cell(row) : below!(row)}</span>
                          ))}
                        </div>
                      )}
                    </td>
                  ))}
                </tr>
              ))}
              <Gap key="gap below" px={(shown.length - first - drawn.length) * rowPx} />
            </tbody>
          </table>
        </div>
      )}
    </div>
  )
}

/** A click sorts, a second one turns the order round, and a third one restores the table's own order. */
function Heading<Row>(props: {
  column: Column<Row>
  isDown: boolean | null
  onSort: (sort: string) => void
}) {
  const { column, isDown } = props
  const beginsDown = column.numeric ?? false
  const sortBy = (down: boolean): string => (down ? '-' : '') + nameOf(column)
  const next = isDown === null ? sortBy(beginsDown) : isDown === beginsDown ? sortBy(!isDown) : ''
  return (
    <th
      scope="col"
      class={column.numeric ? 'numeric' : undefined}
      style={column.width ? { width: `${column.width}px` } : {}}
      title={column.hint}
      aria-sort={isDown === null ? undefined : isDown ? 'descending' : 'ascending'}
    >
      {column.sort ? (
        <button type="button" onClick={() => props.onSort(next)}>
          {column.title}
          {isDown !== null && <Icon name={isDown ? 'down' : 'up'} />}
        </button>
      ) : (
        column.title || <span class="unshown">Actions</span>
      )}
    </th>
  )
}

function Gap({ px }: { px: number }) {
  return px > 0 ? <tr aria-hidden="true" style={{ height: `${px}px` }} /> : null
}

function nameOf({ title }: { title: string }): string {
  return title.toLowerCase().replaceAll(' ', '-') || '-'
}

function useChoice(prefix: string | undefined, name: string): [string, (value: string) => void] {
  const own = useState('')
  return prefix === undefined ? own : [param(prefix + name), (value) => setParams({ [prefix + name]: value })]
}
