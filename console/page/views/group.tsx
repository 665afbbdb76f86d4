import { getGroup, type GroupDetail } from '../../api/cluster.ts'
import { GroupActions } from '../changes/index.tsx'
import {
  Badge,
  Chart,
  count,
  Empty,
  href,
  Loaded,
  may,
  Meter,
  MOST_LINES,
  Notice,
  overview,
  Page,
  param,
  route,
  seconds,
  SpanPicker,
  Stat,
  Stats,
  Table,
  Tabs,
  Text,
  useLoad,
} from '../kit/index.ts'
import {
  BrokerLink,
  DETAIL_MS,
  figures,
  groupState,
  largest,
  names,
  OPTIONAL,
  RowError,
  sum,
  topicHref,
  trendOf,
} from './common.tsx'
import { Findings } from './findings.tsx'

export function GroupView({ id }: { id: string }) {
  const load = useLoad(getGroup, { id }, DETAIL_MS)
  const group = load.data?.group
  return (
    <Page
      title={id}
      parent={{ title: 'Groups', href: '#/groups' }}
      badges={group && <Badge tone={groupState(group)[0]}>{groupState(group)[1]}</Badge>}
      actions={
        group && (
          <>
            <SpanPicker />
            <GroupActions group={id} />
          </>
        )
      }
    >
      <Loaded load={load}>{(detail) => <Group detail={detail} />}</Loaded>
    </Page>
  )
}

function topicsOf({ partitions }: GroupDetail) {
  return [...Map.groupBy(partitions, ({ topic }) => topic)].map(([name, rows]) => ({
    name,
    partitions: rows.length,
    lag: sum(rows, ({ lag }) => lag),
    lagSeconds: largest(rows, ({ lagSeconds }) => lagSeconds, 1)[0]!.lagSeconds,
  }))
}

function Group({ detail }: { detail: GroupDetail }) {
  const { group, coordinator, error } = detail
  const { id } = group
  const isQueue = group.protocol === 'share'
  const topics = topicsOf(detail)
  const charted = new Set(largest(topics, ({ lag }) => lag, MOST_LINES))
  const lines = (what: 'lag' | 'lagSeconds') =>
    topics.length < 2
      ? [{ label: id, series: { of: 'group', id, what } as const }]
      : topics
          .filter((topic) => charted.has(topic))
          .map(({ name }) => ({ label: name, series: { of: 'group', id, topic: name, what } as const }))
  const tabs = [
    {
      path: 'partitions',
      title: 'Partitions',
      count: detail.partitions.length,
      view: <Partitions detail={detail} />,
    },
    { path: 'members', title: 'Members', count: detail.members.length, view: <Members detail={detail} /> },
    { path: 'topics', title: 'Topics', count: topics.length, view: <Topics topics={topics} /> },
  ]
  const current = tabs.find(({ path }) => path === route.value.path[2]) ?? tabs[0]!
  const span = param('span') || undefined
  return (
    <>
      {error !== null && (
        <Notice tone="warning">
          <Text value={error} />
        </Notice>
      )}
      <Findings
        findings={overview.value?.findings.filter((finding) => finding.names?.groups?.includes(id)) ?? []}
      />
      <Stats>
        <Stat label={isQueue ? 'Backlog' : 'Lag'} note={trendOf(group)}>
          {count(group.lag)}
        </Stat>
        <Stat label={isQueue ? 'Oldest record' : 'Behind'}>{seconds(group.lagSeconds)}</Stat>
        {isQueue && (
          <Stat label="Dead letters">
            {count(sum(detail.partitions, ({ deadLetters = 0 }) => deadLetters))}
          </Stat>
        )}
        <Stat
          label="Members"
          note={
            group.protocol && (
              <>
                protocol <Text value={group.protocol} max={40} />
              </>
            )
          }
        >
          {count(group.members)}
        </Stat>
        <Stat label="Coordinator">{coordinator === null ? '–' : <BrokerLink id={coordinator} />}</Stat>
      </Stats>
      <div class="columns">
        <Chart title="Lag in records" lines={lines('lag')} />
        <Chart title="Time behind" lines={lines('lagSeconds')} />
      </div>
      <Tabs
        label="Parts of the group"
        tabs={tabs.map((tab) => ({
          ...tab,
          href: href(['groups', id, tab.path], { span }),
          isCurrent: tab === current,
        }))}
      />
      {current.view}
    </>
  )
}

/** The column of lags, with a bar that shows where most of the lag is. */
function lagColumn<Row extends { readonly lag: number | null }>(rows: readonly Row[]) {
  const most = rows.reduce((largestLag, { lag }) => Math.max(largestLag, lag ?? 0), 1)
  return [
    figures<Row>('Lag', ({ lag }) => lag, count, { width: 92 }),
    {
      title: 'Share',
      hint: 'Compared with the largest lag in this table',
      width: 130,
      optional: true,
      cell: ({ lag }: Row) => <Meter share={(lag ?? 0) / most} label="Lag, compared with the largest" />,
    },
  ]
}

type PartitionRow = GroupDetail['partitions'][number]

const DELETED = figures<PartitionRow>('Deleted', ({ deleted = 0 }) => deleted, count, {
  hint: 'The offsets between the commit and the start of the log. They do not count as lag.',
})
const BEYOND = figures<PartitionRow>('Beyond', ({ beyond = 0 }) => beyond, count, {
  hint: 'How far the commit is beyond the end of the log',
})

const FAILED = figures<PartitionRow>('Failed', ({ failedDeliveries = 0 }) => failedDeliveries, count, {
  hint: 'The failed deliveries of the record at the start offset',
})
const DISCARDED = figures<PartitionRow>('Discarded', ({ discarded = 0 }) => discarded, count, {
  hint: 'The records that the group gave up without a dead letter',
})

function Partitions({ detail: { group, partitions, members } }: { detail: GroupDetail }) {
  const clients = new Map(
    members.map(({ id, instanceId, clientId, host }) => [
      id,
      `${instanceId ?? clientId} on ${host.replace(/^\//, '')}`,
    ]),
  )
  const readerOf = ({ member, workers = [] }: PartitionRow): string =>
    member === null ? '' : workers.length > 1 ? `${workers.length} members` : (clients.get(member) ?? member)
  return (
    <Table<(typeof partitions)[number]>
      label="partitions"
      rows={partitions}
      rowKey={({ topic, partition }) => `${topic} ${partition}`}
      href={({ topic }) => topicHref({ name: topic })}
      filter={(row) => `${row.topic} ${readerOf(row)} ${row.workers?.join(' ') ?? row.member ?? ''}`}
      address=""
      empty={
        <Empty icon="topics" title="No partitions">
          The group has no committed offsets, and no member reads a partition.
        </Empty>
      }
      columns={[
        names('Topic', ({ topic }) => topic),
        figures('Partition', ({ partition }) => partition, count, {
          width: 88,
          cell: ({ partition }) => partition,
        }),
        names<(typeof partitions)[number]>('Member', readerOf, {
          optional: true,
          cell: (row) =>
            row.error !== null ? (
              <RowError error={row.error} />
            ) : row.member === null ? (
              <span class="muted">none</span>
            ) : (
              <Text value={readerOf(row)} />
            ),
        }),
        figures(
          group.protocol === 'share' ? 'Start offset' : 'Committed',
          ({ committed }) => committed,
          count,
          {
            optional: true,
            width: 124,
            cell: ({ topic, partition, committed, lag }) =>
              committed !== null && lag && may('messages') ? (
                <a
                  href={href(['topics', topic, 'messages'], {
                    view: 'oldest',
                    partitions: partition,
                    offset: committed,
                  })}
                  title="Show the records that wait"
                >
                  {count(committed)}
                </a>
              ) : (
                count(committed)
              ),
          },
        ),
        figures('End offset', ({ end }) => end, count, { optional: true, width: 124 }),
        figures('Behind', ({ lagSeconds }) => lagSeconds, seconds, OPTIONAL),
        ...lagColumn(partitions),
        ...(partitions.some(({ failedDeliveries }) => failedDeliveries) ? [FAILED] : []),
        ...(partitions.some(({ discarded }) => discarded) ? [DISCARDED] : []),
        ...(partitions.some(({ deleted }) => deleted) ? [DELETED] : []),
        ...(partitions.some(({ beyond }) => beyond) ? [BEYOND] : []),
      ]}
    />
  )
}

function Members({ detail: { group, members } }: { detail: GroupDetail }) {
  return (
    <Table<(typeof members)[number]>
      label="members"
      rows={largest(members, ({ lag }) => lag, Infinity)}
      rowKey={({ id }) => id}
      href={({ id }) => href(['groups', group.id, 'partitions'], { filter: id })}
      filter={({ id, clientId, host }) => `${id} ${clientId} ${host}`}
      address=""
      empty={
        <Empty icon="groups" title="No members">
          No consumer of this group runs now.
          {group.protocol !== 'share' && ' Its offsets stay until they expire.'}
        </Empty>
      }
      columns={[
        names('Client', ({ clientId }) => clientId),
        names('Host', ({ host }) => host.replace(/^\//, ''), { optional: true, width: 150 }),
        names('Member', ({ id, instanceId }) => instanceId ?? id, OPTIONAL),
        figures('Partitions', ({ partitions }) => partitions, count, { width: 88 }),
        ...lagColumn(members),
      ]}
    />
  )
}

function Topics({ topics }: { topics: ReturnType<typeof topicsOf> }) {
  return (
    <Table<(typeof topics)[number]>
      label="topics"
      rows={topics}
      rowKey={({ name }) => name}
      href={topicHref}
      address=""
      columns={[
        names('Topic', ({ name }) => name),
        figures('Partitions', ({ partitions }) => partitions, count, OPTIONAL),
        figures('Behind', ({ lagSeconds }) => lagSeconds, seconds, OPTIONAL),
        ...lagColumn(topics),
      ]}
    />
  )
}
