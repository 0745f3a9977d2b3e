'use strict';

const REFRESH_MS = 2000;
const TIMEOUT_MS = 8000;
const RATE_WINDOW_MS = 10000;
const RATE_WINDOW_MAX_MS = 60000;
const STUCK_NOTICES_MAX = 5;
const PROBLEMS_MAX = 20;
const TOPICS_SHOWN_MAX = 3;
// As on the command line. A figure is null if it is unknown, and undefined if there is none.
const UNKNOWN = '?';
const NONE = '–';

// Most urgent first.
const TONES = {
  OFFLINE: 'bad', DOWN: 'bad', BELOW_MIN_ISR: 'bad', UNDER_REPLICATED: 'warn', LEAVING: 'warn', JOINING: 'warn',
  UNKNOWN: '', REASSIGNING: '', ONLINE: 'good', RUNNING: 'good', LEADER: 'good', FOLLOWER: 'good',
};
const STATUSES = Object.keys(TONES);
const LOCAL_COUNTERS = ['localRecordsIn', 'localBytesIn', 'localRecordsOut', 'localBytesOut'];
const RETENTION_FIELDS = new Map([['retention.ms', 'retentionMs'], ['retention.bytes', 'retentionBytes']]);
const COMPACTION_KEYS =
    ['delete.retention.ms', 'min.cleanable.dirty.ratio', 'min.compaction.lag.ms', 'max.compaction.lag.ms'];

let cluster = null;
let failure = '';
/** The name of the topic whose view is open, or null for the overview. */
let openTopic = null;

const byId = id => document.getElementById(id);
const count = value => value === null ? UNKNOWN : value?.toLocaleString() ?? NONE;
const time = ms => new Date(ms).toLocaleString([], {dateStyle: 'short', timeStyle: 'medium', hourCycle: 'h23'});
const rate = value => value === null ? UNKNOWN : value.toLocaleString([], {maximumFractionDigits: value < 10 ? 1 : 0});
const partitionName = row => `${row.topic}-${row.partition}`;
const topicsOf = group => Object.keys(group.topicLags);
const topicHeading = document.querySelector('#topic-title h2');
const collator = new Intl.Collator([], {numeric: true});

function inUnits(value, units) {
  if (value === null) return UNKNOWN;
  const [unit, size] = Object.entries(units).find(([, size]) => value >= size) ?? Object.entries(units).at(-1);
  return `${(value / size).toLocaleString([], {maximumFractionDigits: 1})} ${unit}`;
}

const bytes = value => inUnits(value, {TiB: 2 ** 40, GiB: 2 ** 30, MiB: 2 ** 20, KiB: 2 ** 10, B: 1});
const duration = ms => inUnits(ms, {d: 86400000, h: 3600000, min: 60000, s: 1000, ms: 1});

/** Adds the values that are known. Returns null if there is none. */
const sum = (rows, value) => rows.reduce((total, row) => value(row) === null ? total : total + value(row), null);

/** The only way that data enters the page. Invisible characters are shown as escapes. */
function element(tag, text = '', className = '') {
  const node = document.createElement(tag);
  node.textContent = String(text).replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu,
      character => '\\u' + character.codePointAt(0).toString(16).padStart(4, '0'));
  node.className = className;
  return node;
}

function wrap(tag, children, className = '') {
  const node = element(tag, '', className);
  node.append(...children);
  return node;
}

/** Keeps unchanged nodes and cells, so that a refresh does not clear the user's selection or swallow a click. */
function setChildren(parent, children) {
  children.forEach((child, index) => {
    const old = parent.children[index];
    if (!old) parent.append(child);
    else if (child.tagName === 'TR') setChildren(old, [...child.children]);
    else if (!old.isEqualNode(child)) old.replaceWith(child);
  });
  while (parent.children.length > children.length) parent.lastElementChild.remove();
}

function setText(node, text) {
  const escaped = element('span', text).textContent;
  if (node.textContent !== escaped) node.textContent = escaped;
}

const badge = (text, tone = '') => element('span', text, `badge ${tone}`);

function topicLink(topic, text = topic) {
  return Object.assign(element('a', text), {href: `#${new URLSearchParams({topic})}`});
}

/** Shows a card for each title, value and optional note. */
function showCards(id, cards) {
  setChildren(byId(id), cards.map(([title, value, note]) =>
    wrap('div', [element('dt', title), element('dd', value), ...(note ? [element('dd', note, 'muted')] : [])])));
}

// Figures per topic. Rates are the differences between two replies.

/** The counters of recent replies, oldest first. */
let readings = [];

/** Returns null without an earlier value, and for one that was reset. */
function perSecond(now, before, ms) {
  return now !== null && (before ?? null) !== null && now >= before && ms > 0 ? 1000 * (now - before) / ms : null;
}

/** Remembers the reply's counters, and returns a function from a topic to the reading to compare it with. */
function addReading(reply) {
  const reading = {
    // Counters are not comparable after a restart, or between the brokers behind a proxy.
    source: `${reply.clusterId} ${reply.brokerId} ${reply.startTimeMs}`,
    timeMs: reply.timeMs,
    sampleTimeMs: reply.sampleTimeMs,
    topics: new Map(reply.topics.map(topic => [topic.id, {
      ends: new Map(topic.rows.map(row => [row.partition, row.highWatermark])),
      counters: Object.fromEntries(LOCAL_COUNTERS.map(name => [name, topic[name]])),
    }])),
  };
  const age = old => reply.timeMs - old.timeMs;
  readings = readings.filter(old => old.source === reading.source && age(old) > 0 && age(old) <= RATE_WINDOW_MAX_MS);
  // A large cluster is sampled less often than once per window.
  const isEnough = old => age(old) >= RATE_WINDOW_MS && old.sampleTimeMs !== reply.sampleTimeMs;
  while (readings.length > 1 && isEnough(readings[1])) readings.shift();
  readings.push(reading);
  return topic => readings.find(old => old.topics.has(topic.id));
}

/** Gives each topic its partitions, totals and rates. */
function addFigures(reply) {
  reply.topicsByName = new Map(reply.topics.map(topic => [topic.name, Object.assign(topic, {rows: []})]));
  reply.partitions.forEach(row => reply.topicsByName.get(row.topic).rows.push(row));
  const isInternal = change => Number(reply.topicsByName.get(change.topic)?.internal ?? false);
  reply.leadershipChanges.sort((a, b) => b.timeMs - a.timeMs || isInternal(a) - isInternal(b));
  const firstReadingOf = addReading(reply);
  for (const topic of reply.topics) {
    const before = firstReadingOf(topic);
    const {ends, counters} = before.topics.get(topic.id);
    for (const row of topic.rows) {
      row.internal = topic.internal;
      if (row.highWatermark !== null) row.groupLag ??= undefined;
      row.rate = perSecond(row.highWatermark, ends.get(row.partition), reply.sampleTimeMs - before.sampleTimeMs);
    }
    const policy = topic.settings['cleanup.policy'] ?? reply.topicDefaults['cleanup.policy'];
    Object.assign(topic, {
      status: STATUSES.find(status => topic.rows.some(row => row.status === status)) ?? 'OFFLINE',
      isCompacted: policy.includes('compact'),
      hasRetention: policy.includes('delete'),
      offsets: sum(topic.rows, row => row.highWatermark === null ? null : row.highWatermark - row.logStartOffset),
      rate: sum(topic.rows, row => row.rate),
      sizeBytes: sum(topic.rows, row => row.sizeBytes),
      localSizeBytes: sum(topic.rows, row => row.localSizeBytes),
      localRates: Object.fromEntries(LOCAL_COUNTERS.map(name =>
        [name, perSecond(topic[name], counters[name], reply.timeMs - before.timeMs)])),
    });
  }
  return reply;
}

const countWith = (topic, field) => topic.rows.filter(row => row[field] !== null).length;

/** Marks a sum from which the partitions that lack the field are missing. */
function totalText(topic, field, text) {
  const known = countWith(topic, field);
  return (known > 0 && known < topic.partitions ? '≥ ' : '') + text;
}

const offsetsText = topic => totalText(topic, 'highWatermark', count(topic.offsets));
const rateText = topic => totalText(topic, 'rate', rate(topic.rate));
const sizeText = topic => totalText(topic, 'sizeBytes', bytes(topic.sizeBytes));

// A column has a title, a value to sort by, and a function from a row and the column's maximum to a cell.
// It may also say for which rows the value is only a lower bound.

const textColumn = (title, value) =>
  ({title, value, cell: row => wrap('td', [element('span', value(row) ?? NONE)], 'name')});

const linkColumn = (title, value, topic) =>
  ({title, value, cell: row => wrap('td', [topicLink(topic(row), value(row))], 'name')});

const brokerColumn = (title, field) => textColumn(title, row => row.status === 'DOWN' ? UNKNOWN : row[field] || null);

function numberColumn(title, value, text = row => count(value(row))) {
  return {title, value, numeric: true, cell: row => element('td', text(row), 'number')};
}

const sizeColumn = (title, value) => numberColumn(title, value, row => bytes(value(row)));

/** A null time means that there is none if the row is known. A producer's clock can be ahead of the broker's. */
function ageColumn(title, timeMs, isKnown) {
  const ageMs = row => timeMs(row) !== null ? cluster.timeMs - timeMs(row) : isKnown(row) ? undefined : null;
  return numberColumn(title, ageMs, row => {
    const ms = ageMs(row);
    if (typeof ms !== 'number') return count(ms);
    return ms <= -1000 ? `in ${duration(-ms)}` : `${duration(Math.max(0, ms))} ago`;
  });
}

function lagColumn(title, exact, atLeast = () => null) {
  const isBound = row => exact(row) === null;
  const value = row => isBound(row) ? atLeast(row) || null : exact(row);
  return {title, value, isBound, numeric: true, cell(row, max) {
    const lag = value(row);
    const fill = element('span');
    fill.style.width = `${lag ? Math.max(4, 100 * lag / Math.max(max, 100)) : 0}%`;
    const text = (lag && isBound(row) ? '≥ ' : '') + count(lag);
    return wrap('td', [element('span', text), wrap('span', [fill], 'bar')], 'number');
  }};
}

const statusBadge = ({status}) =>
  badge(status.toLowerCase().replace('_min_isr', ' min ISR').replace('_', '-'), TONES[status]);

const statusColumn = {
  title: 'Status',
  value: row => STATUSES.indexOf(row.status),
  cell: row => wrap('td', [statusBadge(row), ...(row.internal ? [badge('internal')] : []),
    ...(row.offlineReason ? [element('div', row.offlineReason, 'muted reason')] : [])]),
};

const replicasColumn = {
  title: 'Replicas and ISR',
  value: row => row.isr.length,
  cell: row => wrap('td', row.replicas.map(id => {
    const inSync = row.isr.includes(id);
    const replica = badge(id, inSync ? '' : 'bad out-of-sync');
    replica.title = inSync ? 'In the ISR' : 'Not in the ISR';
    return replica;
  })),
};

/** A sortable table that puts only its current page in the document. */
class Table {
  constructor(id, columns, sortedBy = null) {
    Object.assign(this, {section: byId(id), columns, sortedBy, direction: sortedBy?.numeric ? -1 : 1, page: 0});
    this.section.append(byId('table').content.cloneNode(true));
    this.headers = columns.map(column => {
      const button = element('button');
      button.onclick = () => this.sort(column);
      return wrap('th', [button], column.numeric ? 'number' : '');
    });
    this.part('thead tr').append(...this.headers);
    this.part('.previous').onclick = () => this.turnTo(this.page - 1);
    this.part('.next').onclick = () => this.turnTo(this.page + 1);
  }

  part(selector) {
    return this.section.querySelector(selector);
  }

  turnTo(page) {
    this.page = page;
    render();
  }

  sort(column) {
    if (column === this.sortedBy) this.direction = -this.direction;
    else this.direction = column.numeric ? -1 : 1;
    this.sortedBy = column;
    this.turnTo(0);
  }

  /**
   * Stuck groups come first, and internal topics last. Only their partitions with problems come before healthy ones of
   * other topics.
   */
  compare(first, second) {
    const byKind = Boolean(first.internal) - Boolean(second.internal) || Boolean(second.stuck) - Boolean(first.stuck);
    const isUrgencyFirst = this.sortedBy === statusColumn && 'partition' in first;
    return isUrgencyFirst ? this.compareValues(first, second) || byKind : byKind || this.compareValues(first, second);
  }

  /** A lag that is not fully known may be the largest. */
  compareValues(first, second) {
    const {value, isBound = () => false} = this.sortedBy;
    const [a, b] = [first, second].map(row => value(row) ?? -Number.MAX_SAFE_INTEGER);
    return this.direction * (isBound(first) - isBound(second)
        || (typeof a === 'number' && typeof b === 'number' ? a - b : collator.compare(a, b)));
  }

  show(rows, pageSize) {
    const lastPage = Math.max(0, Math.ceil(rows.length / pageSize) - 1);
    this.page = Math.min(this.page, lastPage);
    const start = this.page * pageSize;
    const sorted = this.sortedBy ? [...rows].sort((a, b) => this.compare(a, b)) : rows;
    const visible = sorted.slice(start, start + pageSize);
    const maxima = this.columns.map(column =>
      column.numeric ? rows.reduce((max, row) => Math.max(max, column.value(row) ?? 0), 0) : 0);
    const focused = this.section.contains(document.activeElement) ? document.activeElement : null;
    setChildren(this.part('tbody'),
        visible.map(row => wrap('tr', this.columns.map((column, index) => column.cell(row, maxima[index])))));
    // The focus follows a link whose row has moved.
    if (focused && !focused.isConnected) {
      [...this.section.querySelectorAll('a')].find(link => link.isEqualNode(focused))?.focus({preventScroll: true});
    }

    const order = this.direction > 0 ? 'ascending' : 'descending';
    this.columns.forEach((column, index) => {
      this.headers[index].setAttribute('aria-sort', column === this.sortedBy ? order : 'none');
      setText(this.headers[index].firstChild, column.title);
    });
    this.part('.range').textContent = rows.length ? `${start + 1}–${start + visible.length} of ${rows.length}` : 'None';
    Object.assign(this.part('.previous'), {disabled: this.page === 0, hidden: lastPage === 0});
    Object.assign(this.part('.next'), {disabled: this.page === lastPage, hidden: lastPage === 0});
  }
}

function changeSubject({topic, partitions}) {
  if (topic === null) return 'Controller';
  return partitions.length === 1 ? `${topic}-${partitions[0]}` : `${topic} (${partitions.length} partitions)`;
}

function topicsText(group) {
  const names = topicsOf(group);
  const more = names.length - TOPICS_SHOWN_MAX;
  return names.slice(0, TOPICS_SHOWN_MAX).join(', ') + (more > 0 ? ` and ${more} more` : '') || null;
}

const groupLagColumn = lagColumn('Lag', row => row.lag, row => row.lagAtLeast);
const tables = {
  brokers: new Table('brokers', [
    textColumn('Id', row => row.id),
    statusColumn,
    brokerColumn('Address', 'address'),
    brokerColumn('Rack', 'rack'),
    numberColumn('Leads', row => row.leaders),
    brokerColumn('Release', 'release'),
    brokerColumn('Kafka address', 'kafkaAddress'),
    sizeColumn('Logs', row => row.logBytes),
    sizeColumn('Disk free', row => row.freeBytes),
    numberColumn('Disk used', row => row.percentFull,
        row => row.percentFull === null ? UNKNOWN : `${row.percentFull} %`),
  ], statusColumn),
  ensemble: new Table('ensemble', [
    textColumn('Member', row => row.id),
    statusColumn,
    textColumn('Address', row => row.address),
  ], statusColumn),
  changes: new Table('changes', [
    {title: 'Time', value: row => row.timeMs, cell: row => element('td', time(row.timeMs))},
    textColumn('Leadership of', changeSubject),
    textColumn('Broker', row => `${row.from ?? 'none'} → ${row.to ?? 'none'}`),
  ]),
  topics: new Table('topics', [
    linkColumn('Topic', row => row.name, row => row.name),
    statusColumn,
    numberColumn('Partitions', row => row.partitions),
    numberColumn('Replicas', row => row.replicationFactor),
    numberColumn('Offsets', row => row.offsets, offsetsText),
    numberColumn('Offsets/s', row => row.rate, rateText),
    numberColumn('Size', row => row.sizeBytes, sizeText),
    textColumn('Retention', row => row.retention ?? UNKNOWN),
    ageColumn('Latest record', row => row.latestRecordTimeMs, row => row.latestRecordKnown),
  ], statusColumn),
  partitions: new Table('partitions', [
    linkColumn('Partition', partitionName, row => row.topic),
    statusColumn,
    textColumn('Leader', row => row.leader),
    replicasColumn,
    numberColumn('High watermark', row => row.highWatermark),
    lagColumn('Replica lag', row => row.replicaLag),
    lagColumn('Group lag', row => row.groupLag),
  ], statusColumn),
  groups: new Table('groups', [
    textColumn('Group', row => row.id),
    textColumn('State', row => row.stuck ? `${row.state}, stuck` : row.state),
    textColumn('Topics', topicsText),
    textColumn('Coordinator', row => row.coordinator),
    numberColumn('Members', row => row.members),
    groupLagColumn,
    ageColumn('Oldest unread', row => row.oldestUnreadTimeMs, row => row.lag === 0),
  ], groupLagColumn),
};

/** Adds the meaning of a limit, a duration or a size to the value. */
function settingText({name, value}) {
  const isLimit = /\.(ms|bytes)$/.test(name);
  if (isLimit && (value === '-1' || Number(value) >= 2 ** 63)) return `${value} (no limit)`;
  if (!isLimit || value === UNKNOWN) return value;
  const scope = name === 'retention.bytes' ? ' per partition' : '';
  if (Number(value) < 1000) return value + scope;
  return `${value} (${(name.endsWith('.ms') ? duration : bytes)(Number(value))}${scope})`;
}

/** A topic keeps records for the longest default among its brokers. Its other defaults are the serving broker's. */
function defaultOf(topic, name, value) {
  return RETENTION_FIELDS.has(name)
    ? {name, value: String(topic[RETENTION_FIELDS.get(name)] ?? UNKNOWN), source: 'its brokers'}
    : {name, value, source: `broker ${cluster.brokerId}`};
}

/** Lists the topic's own settings, and then the defaults that apply to it. */
function settingsOf(topic) {
  const isUsed = name => !topic.unusedSettings.includes(name)
      && (topic.hasRetention || !RETENTION_FIELDS.has(name))
      && (topic.isCompacted || !COMPACTION_KEYS.includes(name));
  return [
    ...Object.entries(topic.settings).map(([name, value]) =>
      ({name, value, source: isUsed(name) ? 'topic' : 'topic, no effect'})),
    ...Object.entries(cluster.topicDefaults).filter(([name]) => !(name in topic.settings) && isUsed(name))
        .map(([name, value]) => defaultOf(topic, name, value)),
  ];
}

const topicLagColumn =
    lagColumn('Lag in this topic', row => row.topicLags[openTopic], row => row.topicLagsAtLeast[openTopic]);
const topicTables = {
  partitions: new Table('topic-partitions', [
    textColumn('Partition', row => row.partition),
    statusColumn,
    textColumn('Leader', row => row.leader),
    replicasColumn,
    numberColumn('Log start', row => row.logStartOffset),
    numberColumn('High watermark', row => row.highWatermark),
    numberColumn('Offsets/s', row => row.rate, row => rate(row.rate)),
    sizeColumn('Size', row => row.sizeBytes),
    numberColumn('Replica lag', row => row.replicaLag),
    numberColumn('Group lag', row => row.groupLag),
  ], statusColumn),
  settings: new Table('settings', [
    textColumn('Name', row => row.name),
    textColumn('Value', settingText),
    textColumn('From', row => row.source),
  ]),
  groups: new Table('topic-groups', [
    textColumn('Group', row => row.id),
    textColumn('State', row => row.stuck ? `${row.state}, stuck` : row.state),
    numberColumn('Members', row => row.members),
    topicLagColumn,
  ], topicLagColumn),
};

const stuckGroups = () =>
  (cluster?.groups ?? []).filter(group => group.stuck).sort((a, b) => b.stuck.waitedMs - a.stuck.waitedMs);

function stuckNotices() {
  const groups = stuckGroups();
  const notices = groups.slice(0, STUCK_NOTICES_MAX).map(({id, stuck}) =>
    `Group ${id} is stuck in ${partitionName(stuck)}`
      + (stuck.committed === null ? ' before its first commit' : ` at offset ${stuck.committed}`)
      + `, for at least ${duration(stuck.waitedMs)}`
      + (stuck.partitions > 1 ? `. Stuck partitions: ${count(stuck.partitions)}` : ''));
  return groups.length > notices.length ? [...notices, `More stuck groups: ${groups.length - notices.length}`] : notices;
}

function verdict() {
  if (failure) return [cluster ? 'stale' : 'no data', 'bad'];
  if (!byId('auto').checked) return ['paused', ''];
  if (!cluster) return ['loading', ''];
  if (cluster.stale) return ['stale', 'bad'];
  if (cluster.problems.length > cluster.warnings.length || stuckGroups().length) return ['needs attention', 'bad'];
  if (cluster.incomplete.length) return ['partial data', 'warn'];
  return cluster.warnings.length ? ['healthy, with warnings', 'warn'] : ['healthy', 'good'];
}

/** Says why the page may not show the present, or returns ''. */
function stalenessText() {
  const age = cluster ? ` This data is stale: it is from ${time(cluster.timeMs)}.` : '';
  if (failure) return `Cannot refresh (${failure}).${age}`;
  if (cluster && !byId('auto').checked) return `Auto refresh is off.${age}`;
  return cluster?.stale ? `This data may be stale: broker ${cluster.brokerId} does not follow the cluster.` : '';
}

function renderNotices() {
  const [text, tone] = verdict();
  Object.assign(byId('verdict'), {textContent: text, className: `badge ${tone}`});
  document.title = element('span', `${openTopic === null ? '' : `${openTopic} · `}Tidemark: ${text}`).textContent;
  const staleness = stalenessText();
  document.body.classList.toggle('stale', staleness !== '');
  byId('staleness').className = tone || 'warn';
  setText(byId('staleness'), staleness);
  const isWarning = problem => cluster.warnings.includes(problem);
  const problems = [...cluster?.problems ?? []].sort((a, b) => isWarning(a) - isWarning(b));
  setChildren(byId('notices'), [
    ...problems.slice(0, PROBLEMS_MAX).map(problem => element('li', problem, isWarning(problem) ? 'warn' : 'bad')),
    ...(problems.length > PROBLEMS_MAX ? [element('li', `More problems: ${problems.length - PROBLEMS_MAX}`, 'bad')] : []),
    ...stuckNotices().map(notice => element('li', notice, 'bad')),
    ...(cluster?.incomplete ?? []).map(gap => element('li', `Partial data. ${gap}`, 'warn')),
  ]);
}

/** A broker that is down may return with any release. */
function releaseCard(brokers) {
  const counts = new Map();
  brokers.map(broker => broker.release ?? 'unknown').sort(collator.compare)
      .forEach(release => counts.set(release, (counts.get(release) ?? 0) + 1));
  if (counts.size <= 1) return ['Release', [...counts.keys()][0] ?? UNKNOWN, counts.size && 'on all brokers'];
  return ['Release', 'Mixed', [...counts].map(([release, number]) => `${number} × ${release}`).join(', ')];
}

function renderOverview(matches, isShown, pageSize) {
  const {brokers, topics, partitions, groups} = cluster;
  const internal = topics.filter(topic => topic.internal).length;
  showCards('summary', [
    ['Brokers up', `${brokers.filter(broker => broker.status !== 'DOWN').length} of ${brokers.length}`],
    ['Controller', cluster.controller === null ? 'None' : `Broker ${cluster.controller}`],
    ['Topics', count(topics.length), internal && `${internal} of them internal`],
    ['Partitions', count(partitions.length),
      internal && `${count(partitions.filter(row => row.internal).length)} of them internal`],
    ['Consumer groups', count(groups.length)],
    releaseCard(brokers),
  ]);
  tables.brokers.show(brokers, 10);
  byId('ensemble').hidden = cluster.ensembleMembers.length === 0;
  tables.ensemble.show(cluster.ensembleMembers.map(member => ({...member, status: member.state})), 10);
  tables.changes.show(cluster.leadershipChanges.filter(row =>
    matches(changeSubject(row)) || row.partitions.some(partition => matches(`${row.topic}-${partition}`))), 5);
  tables.topics.show(topics.filter(row =>
    isShown(row) && (matches(row.name) || row.rows.some(partition => matches(partitionName(partition))))), pageSize);
  // A healthy internal partition appears only in a search, and in the view of its topic.
  const isSearch = byId('filter').value.trim() !== '';
  tables.partitions.show(partitions.filter(row =>
    (isSearch || !row.internal || row.status !== 'ONLINE') && isShown(row) && matches(partitionName(row))), pageSize);
  tables.groups.show(groups.filter(row =>
    isShown(row) && (matches(row.id) || topicsOf(row).some(matches))), pageSize);
}

function renderTopic(topic, matches, isShown, pageSize) {
  const ofPartitions = number => `${count(number)} of ${count(topic.partitions)} partition`
      + (topic.partitions === 1 ? '' : 's');
  const gap = field => countWith(topic, field) < topic.partitions && `in ${ofPartitions(countWith(topic, field))}`;
  showCards('topic-cluster', [
    ['Offsets', offsetsText(topic), gap('highWatermark')
        || (topic.isCompacted ? 'compaction leaves fewer records' : 'records and transaction markers')],
    ['Offsets/s', rateText(topic), topic.rate === null ? 'not measured yet' : gap('rate')],
    ['Size', sizeText(topic), gap('sizeBytes') || 'of one replica'],
    ['Partitions', count(topic.partitions)],
    ['Replicas', topic.replicationFactor, `min ISR ${topic.minIsr}`],
    ['Durability', topic.durability.toLowerCase()],
  ]);
  const {localRecordsIn, localBytesIn, localRecordsOut, localBytesOut} = topic.localRates;
  const led = topic.rows.filter(row => row.leader === cluster.brokerId).length;
  setText(byId('local-title'), `On broker ${cluster.brokerId} only, which leads ${ofPartitions(led)}`);
  showCards('topic-local', [
    ['Size', bytes(topic.localSizeBytes ?? 0), `replicas of ${ofPartitions(countWith(topic, 'localSizeBytes'))}`],
    ['From producers', `${bytes(localBytesIn)}/s`, `${rate(localRecordsIn)} records/s`],
    ['To consumers', `${bytes(localBytesOut)}/s`, `${rate(localRecordsOut)} records/s`],
  ]);
  topicTables.partitions.show(topic.rows.filter(row => isShown(row) && matches(String(row.partition))), pageSize);
  topicTables.settings.show(settingsOf(topic).filter(row => matches(row.name)), 100);
  topicTables.groups.show(cluster.groups.filter(row =>
    Object.hasOwn(row.topicLags, topic.name) && isShown(row) && matches(row.id)), pageSize);
}

function render() {
  renderNotices();
  if (!cluster) return;
  byId('source').textContent =
      `Cluster ${cluster.clusterId.slice(0, 8) || 'unknown'}, seen by broker ${cluster.brokerId} at ${time(cluster.timeMs)}`;
  const isOverview = openTopic === null;
  const topic = cluster.topicsByName.get(openTopic);
  const isMissing = !isOverview && !topic;
  document.querySelector('main').hidden = false;
  for (const part of document.querySelectorAll('main > *')) {
    part.hidden = part.matches(isOverview ? '.topic' : '.overview') || (isMissing && part.matches('.known'));
  }
  byId('missing').hidden = !isMissing;
  setText(byId('missing'),
      isMissing ? `Broker ${cluster.brokerId} knows no topic of this name. It was deleted, or never created.` : '');
  setText(topicHeading, openTopic ?? '');
  setChildren(document.querySelector('#topic-title .badges'),
      topic ? [statusBadge(topic), ...(topic.internal ? [badge('internal')] : [])] : []);
  byId('filter').placeholder =
      isOverview ? 'Filter by topic, topic-partition or group' : 'Filter by partition, setting or group';

  const filter = byId('filter').value.trim().toLowerCase();
  const matches = name => name.toLowerCase().includes(filter);
  const onlyProblems = byId('problems').checked;
  const isShown = row => !onlyProblems || ('stuck' in row ? row.stuck !== null : row.status !== 'ONLINE');
  const pageSize = Number(byId('rows').value);
  if (isOverview) renderOverview(matches, isShown, pageSize);
  else if (topic) renderTopic(topic, matches, isShown, pageSize);
}

async function refresh() {
  try {
    const response = await fetch('api/cluster', {signal: AbortSignal.timeout(TIMEOUT_MS)});
    if (!response.ok) throw new Error(`HTTP ${response.status}: ${(await response.text()).trim().slice(0, 200)}`);
    cluster = addFigures(await response.json());
    failure = '';
  } catch (error) {
    failure = error.message;
  }
  render();
}

async function poll() {
  try {
    if (!cluster || (byId('auto').checked && !document.hidden)) await refresh();
  } finally {
    setTimeout(poll, REFRESH_MS);
  }
}

// The open topic and the filter are kept in the URL, so that they survive a reload and can be shared.

/** The link that opened the topic's view, which gets the focus back. */
let openedBy = null;

function loadView() {
  const saved = new URLSearchParams(location.hash.slice(1));
  const previous = openTopic;
  openTopic = saved.get('topic') || null;
  byId('filter').value = saved.get('filter') ?? '';
  byId('problems').checked = saved.get('problems') === 'true';
  if (openTopic === null) byId('back').href = location.hash || '#';
  if (openTopic !== previous) Object.values(topicTables).forEach(table => table.page = 0);
  if (previous === null) openedBy = document.activeElement;
  render();
  if (openTopic === previous) return;
  if (openTopic === null) {
    [...document.querySelectorAll('.overview a')].find(link => link.isEqualNode(openedBy))?.focus();
  } else {
    topicHeading.focus();
    scrollTo(0, 0);
  }
}

function filterChanged() {
  Object.values(openTopic === null ? tables : topicTables).forEach(table => table.page = 0);
  render();
  const saved = new URLSearchParams({
    ...(openTopic === null ? {} : {topic: openTopic}), filter: byId('filter').value, problems: byId('problems').checked,
  });
  history.replaceState(null, '', `#${saved}`);
  if (openTopic === null) byId('back').href = location.hash;
}

['filter', 'problems', 'rows'].forEach(id => byId(id).oninput = filterChanged);
byId('auto').oninput = render;
window.onhashchange = loadView;
loadView();
poll();
