'use strict';

const REFRESH_MS = 2000;
const TIMEOUT_MS = 8000;
const UNKNOWN = '–';

// Most urgent first.
const TONES = {
  OFFLINE: 'bad', DOWN: 'bad', BELOW_MIN_ISR: 'bad', UNDER_REPLICATED: 'warn', LEAVING: 'warn',
  REASSIGNING: '', ONLINE: 'good', RUNNING: 'good',
};
const STATUSES = Object.keys(TONES);

let cluster = null;
let failure = '';

const byId = id => document.getElementById(id);
const count = value => value === null ? UNKNOWN : value.toLocaleString();
const time = ms => new Date(ms).toLocaleString([], {dateStyle: 'short', timeStyle: 'medium', hourCycle: 'h23'});
const partitionName = row => `${row.topic}-${row.partition}`;
const collator = new Intl.Collator([], {numeric: true});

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

/** Keeps unchanged nodes, so that a refresh does not clear the user's selection. */
function setChildren(parent, children) {
  children.forEach((child, index) => {
    const old = parent.children[index];
    if (!old) parent.append(child);
    else if (!old.isEqualNode(child)) old.replaceWith(child);
  });
  while (parent.children.length > children.length) parent.lastElementChild.remove();
}

const badge = (text, tone = '') => element('span', text, `badge ${tone}`);

// A column has a title, a value to sort by, and a function from a row and the column's maximum to a cell.

function textColumn(title, value) {
  return {title, value, cell(row) {
    const cell = element('td', value(row) ?? UNKNOWN, 'name');
    cell.title = cell.textContent;
    return cell;
  }};
}

function numberColumn(title, value) {
  return {title, value, numeric: true, cell: row => element('td', count(value(row)), 'number')};
}

function lagColumn(title, value) {
  return {title, value, numeric: true, cell(row, max) {
    const lag = value(row);
    const fill = element('span');
    fill.style.width = `${lag ? Math.max(4, 100 * lag / Math.max(max, 100)) : 0}%`;
    return wrap('td', [element('span', count(lag)), wrap('span', [fill], 'bar')], 'number');
  }};
}

const statusColumn = {
  title: 'Status',
  value: row => STATUSES.indexOf(row.status),
  cell: row => wrap('td', [
    badge(row.status.toLowerCase().replace('_min_isr', ' min ISR').replace('_', '-'), TONES[row.status]),
  ]),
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
      const button = element('button', column.title);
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

  compare(first, second) {
    const [a, b] = [first, second].map(row => this.sortedBy.value(row) ?? -1);
    return this.direction * (typeof a === 'number' && typeof b === 'number' ? a - b : collator.compare(a, b));
  }

  show(rows, pageSize) {
    const lastPage = Math.max(0, Math.ceil(rows.length / pageSize) - 1);
    this.page = Math.min(this.page, lastPage);
    const start = this.page * pageSize;
    const sorted = this.sortedBy ? [...rows].sort((a, b) => this.compare(a, b)) : rows;
    const visible = sorted.slice(start, start + pageSize);
    const maxima = this.columns.map(column =>
      column.numeric ? rows.reduce((max, row) => Math.max(max, column.value(row)), 0) : 0);
    setChildren(this.part('tbody'),
        visible.map(row => wrap('tr', this.columns.map((column, index) => column.cell(row, maxima[index])))));

    const order = this.direction > 0 ? 'ascending' : 'descending';
    this.headers.forEach((header, index) =>
      header.setAttribute('aria-sort', this.columns[index] === this.sortedBy ? order : 'none'));
    this.part('.range').textContent = rows.length ? `${start + 1}–${start + visible.length} of ${rows.length}` : 'None';
    Object.assign(this.part('.previous'), {disabled: this.page === 0, hidden: lastPage === 0});
    Object.assign(this.part('.next'), {disabled: this.page === lastPage, hidden: lastPage === 0});
  }
}

function changeSubject({topic, partitions}) {
  if (topic === null) return 'Controller';
  return partitions.length === 1 ? `${topic}-${partitions[0]}` : `${topic} (${partitions.length} partitions)`;
}

const groupLagColumn = lagColumn('Lag', row => row.lag);
const tables = {
  brokers: new Table('brokers', [
    textColumn('Id', row => row.id),
    statusColumn,
    textColumn('Address', row => row.address),
    textColumn('Rack', row => row.rack || null),
    numberColumn('Leads', row => row.leaders),
  ], statusColumn),
  changes: new Table('changes', [
    {title: 'Time', value: row => row.timeMs, cell: row => element('td', time(row.timeMs))},
    textColumn('Leadership of', changeSubject),
    textColumn('Broker', row => `${row.from ?? 'none'} → ${row.to ?? 'none'}`),
  ]),
  partitions: new Table('partitions', [
    textColumn('Partition', partitionName),
    statusColumn,
    textColumn('Leader', row => row.leader),
    replicasColumn,
    numberColumn('High watermark', row => row.highWatermark),
    lagColumn('Replica lag', row => row.replicaLag),
    lagColumn('Group lag', row => row.groupLag),
  ], statusColumn),
  groups: new Table('groups', [
    textColumn('Group', row => row.id),
    textColumn('State', row => row.state),
    textColumn('Topics', row => row.topics.join(', ') || null),
    textColumn('Coordinator', row => row.coordinator),
    numberColumn('Members', row => row.members),
    groupLagColumn,
  ], groupLagColumn),
};

function verdict() {
  if (failure) return [cluster ? 'stale' : 'no data', 'bad'];
  if (!byId('auto').checked) return ['paused', ''];
  if (!cluster) return ['loading', ''];
  if (cluster.stale) return ['stale', 'bad'];
  if (cluster.problems.length) return ['needs attention', 'bad'];
  return cluster.incomplete.length ? ['partial data', 'warn'] : ['healthy', 'good'];
}

function renderNotices() {
  const [text, tone] = verdict();
  Object.assign(byId('verdict'), {textContent: text, className: `badge ${tone}`});
  document.title = `Tidemark: ${text}`;
  document.body.classList.toggle('stale', text === 'stale');
  const age = cluster ? ` This data is stale: it is from ${time(cluster.timeMs)}.` : '';
  setChildren(byId('notices'), [
    ...(failure ? [element('li', `Cannot refresh (${failure}).${age}`, 'bad')] : []),
    ...(cluster?.problems ?? []).map(problem => element('li', problem, 'bad')),
    ...(cluster?.incomplete ?? []).map(gap => element('li', `Partial data. ${gap}`, 'warn')),
  ]);
}

function renderSummary() {
  const {brokers, partitions, groups} = cluster;
  byId('source').textContent =
      `Cluster ${cluster.clusterId.slice(0, 8)}, seen by broker ${cluster.brokerId} at ${time(cluster.timeMs)}`;
  setChildren(byId('summary'), Object.entries({
    'Brokers up': `${brokers.filter(broker => broker.status !== 'DOWN').length} of ${brokers.length}`,
    'Controller': cluster.controller === null ? 'None' : `Broker ${cluster.controller}`,
    'Topics': count(new Set(partitions.map(row => row.topic)).size),
    'Partitions': count(partitions.length),
    'Consumer groups': count(groups.length),
  }).map(([name, value]) => wrap('div', [element('dt', name), element('dd', value)])));
}

function render() {
  renderNotices();
  if (!cluster) return;
  document.querySelector('main').hidden = false;
  renderSummary();
  const filter = byId('filter').value.trim().toLowerCase();
  const matches = name => name.toLowerCase().includes(filter);
  const onlyProblems = byId('problems').checked;
  const pageSize = Number(byId('rows').value);
  tables.brokers.show(cluster.brokers, 10);
  tables.changes.show(cluster.leadershipChanges.filter(row =>
    matches(changeSubject(row)) || row.partitions.some(partition => matches(`${row.topic}-${partition}`))), 5);
  tables.partitions.show(cluster.partitions.filter(row =>
    matches(partitionName(row)) && !(onlyProblems && row.status === 'ONLINE')), pageSize);
  tables.groups.show(cluster.groups.filter(row => matches(row.id) || row.topics.some(matches)), pageSize);
}

async function refresh() {
  try {
    const response = await fetch('api/cluster', {signal: AbortSignal.timeout(TIMEOUT_MS)});
    if (!response.ok) throw new Error(`HTTP ${response.status}: ${(await response.text()).trim().slice(0, 200)}`);
    cluster = await response.json();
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

// The filter is kept in the URL, so that it survives a reload and can be shared.

function loadFilter() {
  const saved = new URLSearchParams(location.hash.slice(1));
  byId('filter').value = saved.get('filter') ?? '';
  byId('problems').checked = saved.get('problems') === 'true';
  render();
}

function filterChanged() {
  Object.values(tables).forEach(table => table.page = 0);
  render();
  const saved = new URLSearchParams({filter: byId('filter').value, problems: byId('problems').checked});
  history.replaceState(null, '', `#${saved}`);
}

['filter', 'problems', 'rows'].forEach(id => byId(id).oninput = filterChanged);
byId('auto').oninput = render;
window.onhashchange = loadFilter;
loadFilter();
poll();
