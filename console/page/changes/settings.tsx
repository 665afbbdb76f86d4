/** The settings of brokers and topics: what differs from the default, between brokers, and between two topics. */
import { useState } from 'preact/hooks'

import { shellWord } from '../../../common/runtime/words.ts'
import {
  getBrokerSettings,
  getTopicSettings,
  type SettingRow,
  type SettingsTable,
  type SettingValue,
} from '../../api/settings.ts'
import {
  Badge,
  Button,
  type Column,
  Command,
  Dialog,
  Empty,
  Facts,
  href,
  isNarrow,
  Loaded,
  may,
  Needs,
  Notice,
  Page,
  param,
  route,
  Segments,
  session,
  setParams,
  Table,
  Tabs,
  Text,
  TextField,
  topics,
  useAllows,
  useLoad,
} from '../kit/index.ts'
import { AlterDialog, USUAL } from './topic-actions.tsx'
import { plainValue, unitError } from './units.ts'
import { Value } from './value.tsx'

const SOURCES = {
  topic: 'this topic',
  broker: 'set for this broker',
  cluster: 'set for all brokers',
  file: 'server.properties',
  default: 'default',
} as const

/** Each broker has its own value of these, so a difference says nothing. */
const OF_EACH = /^(node\.id|broker\.id|broker\.rack|(advertised\.)?listeners?|log\.dirs?|metrics\.listener)$/

const isSet = ({ values }: SettingRow): boolean =>
  values.some((one) => one && one.source !== 'default' && (one.value === null || one.value !== one.fallback))
const isOwn = ({ values }: SettingRow): boolean => values[0]?.source === 'topic'
const differs = ({ values }: SettingRow): boolean =>
  new Set(values.flatMap((one) => (one ? [one.value] : []))).size > 1
/** The list begins with the topic's own settings, and goes on with the usual ones. */
const weightOf = (row: SettingRow): number => (isOwn(row) ? 2 : Number(USUAL.has(row.name)))
const all = (): boolean => true

const NAME: Column<SettingRow> = { title: 'Setting', cell: ({ name }) => <Text value={name} mono /> }

function shown({ name, isSensitive }: SettingRow, value: string | null | undefined) {
  if (isSensitive) return <Badge>hidden</Badge>
  return value === undefined ? <span class="muted">–</span> : <Value name={name} value={value} />
}

function fallbackOf(row: SettingRow) {
  const fallback = row.values.find((one) => one)?.fallback ?? null
  return fallback === null ? <span class="muted">–</span> : <span class="muted">{shown(row, fallback)}</span>
}

interface ListProps {
  readonly table: SettingsTable
  /** The first is chosen at the start. Each has its name in the address, its title, and the rows that it shows. */
  readonly choices: readonly (readonly [string, string, (row: SettingRow) => boolean])[]
  readonly columns: readonly Column<SettingRow>[]
  readonly onOpen?: (row: SettingRow) => void
}

function SettingList({ table, choices, columns, onOpen }: ListProps) {
  const [show, , includes] = choices.find(([name]) => name === param('show')) ?? choices[0]!
  const options = choices.map(
    ([name, title, test]) => [name, `${title} (${table.rows.filter(test).length})`] as const,
  )
  return (
    <>
      {table.columns.map(
        ({ name, error }) =>
          error && (
            <Notice tone="warning">
              <Text value={`${name}: ${error}`} />
            </Notice>
          ),
      )}
      <Table
        label="settings"
        rows={table.rows.filter(includes)}
        columns={[NAME, ...columns]}
        rowKey={({ name }) => name}
        filter={({ name, values }) => `${name} ${values.map((one) => one?.value ?? '').join(' ')}`}
        address=""
        {...(onOpen && { onOpen })}
        tools={
          <Segments
            label="Show"
            value={show}
            options={options}
            onChange={(next) => setParams({ show: next })}
          />
        }
        empty={
          <Empty
            icon="ok"
            title="No setting differs"
            action={<Button onClick={() => setParams({ show: 'all' })}>Show all settings</Button>}
          />
        }
      />
    </>
  )
}

export function SettingsView() {
  const ofTopics = route.value.path[1] === 'topics'
  const tabs = [
    ...(useAllows()('Cluster describeConfigs')
      ? [{ title: 'Brokers', href: href(['settings']), isCurrent: !ofTopics }]
      : []),
    { title: 'Compare topics', href: href(['settings', 'topics']), isCurrent: ofTopics },
  ]
  return (
    <Page title="Settings">
      <Tabs label="Settings" tabs={tabs} />
      <Needs kafka acl={ofTopics ? undefined : 'Cluster describeConfigs'}>
        {ofTopics ? <TwoTopics /> : <Brokers />}
      </Needs>
    </Page>
  )
}

function Brokers() {
  const load = useLoad(getBrokerSettings, {}, 30_000)
  const [open, setOpen] = useState<SettingRow>()
  const value = (row: SettingRow) => {
    if (!differs(row)) return shown(row, row.values.find((one) => one)?.value)
    return (
      <Badge tone={OF_EACH.test(row.name) ? 'neutral' : 'warning'}>
        {OF_EACH.test(row.name) ? 'one for each broker' : 'differs between brokers'}
      </Badge>
    )
  }
  const source = ({ values }: SettingRow) =>
    [
      ...new Set(
        values.flatMap((one) =>
          one ? [one.source === 'broker' ? 'set for one broker' : SOURCES[one.source]] : [],
        ),
      ),
    ].join(', ')
  return (
    <Loaded load={load}>
      {(table) => (
        <>
          <SettingList
            table={table}
            choices={[
              ['set', 'Not the default', isSet],
              [
                'differing',
                isNarrow.value ? 'Differs' : 'Differs between brokers',
                (row) => differs(row) && !OF_EACH.test(row.name),
              ],
              ['all', 'All', all],
            ]}
            columns={
              param('show') === 'differing'
                ? table.columns.map(({ name }, at) => ({
                    title: `Broker ${name}`,
                    below: true,
                    cell: (row) => shown(row, row.values[at]?.value),
                  }))
                : [
                    { title: 'Value', below: true, cell: value },
                    { title: 'Default', optional: true, cell: fallbackOf },
                    {
                      title: 'Source',
                      optional: true,
                      width: 200,
                      cell: (row) => <span class="muted">{source(row)}</span>,
                    },
                  ]
            }
            onOpen={setOpen}
          />
          {open && <BrokerSetting row={open} table={table} onClose={() => setOpen(undefined)} />}
        </>
      )}
    </Loaded>
  )
}

function BrokerSetting({
  row,
  table,
  onClose,
}: {
  row: SettingRow
  table: SettingsTable
  onClose: () => void
}) {
  const { name, values, isSensitive } = row
  const [value, setValue] = useState(values.find((one) => one)?.value ?? '')
  const plain = plainValue(name, value)
  const pair = shellWord(`${name}=${plain}`)
  const place = session.value?.place
  const line = (one: SettingValue | null) => (
    <>
      {shown(row, one?.value)} <span class="muted">{one && `· ${SOURCES[one.source]}`}</span>
    </>
  )
  return (
    <Dialog title={<Text value={name} />} size="side" onClose={onClose}>
      {row.about && (
        <p>
          <Text value={row.about} max={3000} />
        </p>
      )}
      <Facts
        facts={[
          ['Default', fallbackOf(row)],
          ...values.map((one, at) => [`Broker ${table.columns[at]!.name}`, line(one)] as const),
        ]}
      />
      {!isSensitive && !OF_EACH.test(name) && (
        <div class="preview stack">
          <h3>To change it</h3>
          <TextField
            label="New value"
            mono
            value={value}
            onChange={setValue}
            error={unitError(name, value)}
            hint="The web UI changes no setting of the brokers. It writes the line for you."
          />
          {place !== 'hosts' ? (
            <>
              <p class="muted">
                Write this into server.properties of each broker, and restart the brokers one at a time:
              </p>
              <Command text={`${name}=${plain}`} />
            </>
          ) : (
            <Command text={`npm run provision -- set ${pair}`} />
          )}
          {place === 'hosts' && (
            <>
              <p class="muted">Or write this into cluster.yaml, and run {session.value?.provision} apply:</p>
              <Command text={`broker:\n  settings:\n    ${name}: ${JSON.stringify(plain)}`} />
            </>
          )}
        </div>
      )}
    </Dialog>
  )
}

function TwoTopics() {
  const known = topics.value.map(({ name }) => name)
  const names = [param('a').trim(), param('b').trim()]
  const isChosen = names.every((name) => known.includes(name))
  const load = useLoad(getTopicSettings, isChosen ? { names } : null, 30_000)
  return (
    <>
      <div class="row fields">
        <TextField
          label="Topic"
          mono
          suggestions={known}
          value={param('a')}
          onChange={(a) => setParams({ a })}
        />
        <TextField
          label="Other topic"
          mono
          suggestions={known}
          value={param('b')}
          onChange={(b) => setParams({ b })}
        />
      </div>
      {isChosen ? (
        <Loaded load={load}>
          {(table) => (
            <SettingList
              table={table}
              choices={[
                ['differing', 'Different', differs],
                ['all', 'All', all],
              ]}
              columns={table.columns.map(({ name }, at) => ({
                title: name,
                below: true,
                cell: (row) => shown(row, row.values[at]?.value),
              }))}
            />
          )}
        </Loaded>
      ) : (
        <Empty icon="topics" title="Choose two topics">
          The table then shows the settings in which they differ.
        </Empty>
      )}
    </>
  )
}

export function TopicSettings({ topic }: { topic: string }) {
  return (
    <Needs acl="Topic describeConfigs">
      <OneTopic topic={topic} />
    </Needs>
  )
}

function OneTopic({ topic }: { topic: string }) {
  const load = useLoad(getTopicSettings, { names: [topic] }, 3000)
  const [edited, setEdited] = useState<{ name: string; value: string | null; about: string | null }>()
  const edit = (row: SettingRow) => (
    <Button
      right="topics"
      acl="Topic alterConfigs"
      small
      kind="quiet"
      icon="edit"
      label={`Edit ${row.name}`}
      onClick={() => setEdited({ name: row.name, value: row.values[0]!.value, about: row.about })}
    />
  )
  const columns: Column<SettingRow>[] = [
    {
      title: 'Value',
      below: true,
      cell: (row) => <span title={row.about ?? undefined}>{shown(row, row.values[0]?.value)}</span>,
    },
    { title: 'Default', optional: true, cell: (row) => isOwn(row) && fallbackOf(row) },
    {
      title: 'Source',
      optional: true,
      width: 160,
      cell: (row) =>
        isOwn(row) ? (
          <Badge tone="info">this topic</Badge>
        ) : (
          <span class="muted">{SOURCES[row.values[0]!.source]}</span>
        ),
    },
    ...(may('topics') ? [{ title: '', width: 56, cell: edit }] : []),
  ]
  return (
    <Loaded load={load}>
      {(table) => (
        <>
          <SettingList
            table={{ ...table, rows: table.rows.toSorted((a, b) => weightOf(b) - weightOf(a)) }}
            choices={[
              ['all', 'All', all],
              ['own', 'Set for this topic', isOwn],
            ]}
            columns={columns}
          />
          <p>
            <a href={href(['settings', 'topics'], { a: topic })}>Compare with another topic</a>
          </p>
          {edited && (
            <AlterDialog
              topic={topic}
              first={edited}
              about={edited.about}
              onDone={load.reload}
              onClose={() => setEdited(undefined)}
            />
          )}
        </>
      )}
    </Loaded>
  )
}
