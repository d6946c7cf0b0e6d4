/* Fills the page once a second. The words come from pgmesh-http, which has them from where "pgmesh status" has them; nothing is judged here.
 * Every word goes in as text, never as markup. What has not changed is left alone, so that screen readers repeat nothing. */
'use strict';
const at = id => document.getElementById(id);
const make = (tag, what, kind) => {
  const e = document.createElement(tag);
  if (kind) e.className = kind;
  e.append(...[].concat(what ?? []).filter(one => one != null && one !== ''));
  return e;
};
const shown = {};
const put = (id, data, build) => {
  const key = JSON.stringify(data);
  if (shown[id] === key) return;
  shown[id] = key;
  at(id).replaceChildren(...[].concat(build(data)));
};
const signs = { good: '✓', warn: '!', bad: '✕', faint: '?' };
const bytes = n => {
  const units = ['B', 'kB', 'MB', 'GB', 'TB'];
  let u = 0;
  while (n >= 1024 && u < 4) { n /= 1024; u++; }
  return (u && n < 9.95 ? n.toFixed(1) : Math.round(n)) + ' ' + units[u];
};
const age = ms => ms < 2000 ? 'now' : ms < 120000 ? Math.round(ms / 1000) + ' s ago' : Math.round(ms / 60000) + ' min ago';
const when = text => make('time', text ? text.slice(0, 19).replace('T', ' ') + 'Z' : '');

/* ---- the headline ---- */

const headline = o => o.headline + (o.fault ? ': ' + o.fault : '');

const sentence = o => [o.writes, o.sentence].filter(s => s).join(' ');

function banner(tone, name, as, headline, sentence) {
  if (at('banner').className !== tone) at('banner').className = tone;
  put('name', name, name => name);
  put('as', as, as => as);
  put('headline', [tone, headline], () => signs[tone] + ' ' + headline);
  put('sentence', sentence || '', text => text);
  const title = signs[tone] + ' ' + name + ': ' + headline;
  if (document.title === title) return;
  document.title = title;
  const colour = { good: '00695c', warn: 'f5b942', bad: 'a50f26' }[tone] || '4a5464';
  at('icon').href = 'data:image/svg+xml,' + encodeURIComponent(
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><rect width="16" height="16" rx="3" fill="#${colour}"/></svg>`);
}

/* ---- members ---- */

function member(m) {
  const vote = m.vote == null ? '' : m.vote === 'yes' ? 'votes' : m.vote === 'no' ? 'does not vote' : 'votes ' + m.vote;
  const lines = [make('b', signs[m.tone] + ' ' + m.name), ' ', make('span', m.postgres || m.role, 'what')];
  const rest = [m.heard ? '' : m.last_heard === 'never' ? 'never seen' : m.state + ', last seen ' + m.last_heard,
    m.lag && m.lag !== '–' ? m.lag + ' behind' : '', m.heard ? vote : ''].filter(w => w).join(' · ');
  if (rest) lines.push(make('p', rest, m.heard ? '' : 'bad'));
  if (m.trouble) lines.push(make('p', m.trouble, 'bad'));
  return make('div', lines, 'member ' + m.tone + (m.heard ? '' : ' lost'));
}

function sites(members) {
  const by = new Map();
  for (const m of members) by.set(m.site, [...(by.get(m.site) || []), m]);
  return [...by].map(([site, of]) => make('div', [make('h2', site), ...of.map(member)], 'site'));
}

/* Of a member only what is shown: ages change each second. */
const steady = m => ({ ...m, hears: 0, last_heard: m.heard ? '' : m.last_heard });

const failover = o => o.paused ? 'PAUSED' : o.failover_possible === false ? 'not possible now' : 'automatic';
const facts = o => [['primary', o.primary ? o.primary + ' (' + o.site + ')' : 'no primary'], ['votes', o.votes + ' of ' + o.voters],
  ['synchronous standbys', o.confirms], ['connections', o.connections == null ? '' : o.connections + ' of ' + o.connections_max],
  ['archive', o.archive || ''], ['commits archived up to', o.archived_until || ''],
  ['last good backup', o.backup || ''],
  ['term', o.term], ['failover', failover(o)],
  ...(o.hosts || []).map(h => ['hosts in ' + h.site, (h.tone === 'warn' ? '! ' : '') + h.text])].filter(f => f[1] !== '');

/* Each row is what that member says of whom it hears; older than a lease is silence. */
function links(o) {
  const limit = o.lease_ms || 600, head = make('tr', [make('td'), ...o.members.map(m => make('th', m.name))]);
  return [head, ...o.members.map(m => make('tr', [make('th', m.name), ...o.members.map(other => {
    if (other === m) return make('td', '·', 'faint');
    const h = m.heard ? m.hears.find(h => h.name === other.name) : null;
    if (!h) return make('td', '?', 'faint');
    if (h.age_ms == null || h.age_ms > limit) return make('td', '✕', 'bad');
    return make('td', !h.direct ? 'relayed' : h.rtt_us ? (h.rtt_us / 1000).toFixed(1) : '✓', h.direct ? 'good' : 'warn');
  })]))];
}

/* ---- the past ---- */

const change = c => make('li', [when(c.at), make('b', (c.from ? c.from + ' → ' : '') + (c.to || 'nobody')), c.kind,
  !c.from ? '' : make('span', c.outage === '–' ? 'outage not measured' : 'outage ' + c.outage, 'outage'),
  c.lost === '–' ? '' : make('span', 'lost: ' + c.lost), make('span', c.reason, 'faint')]);
const event = e => make('li', [when(e.at), make('b', e.name), make('span', e.message || e.text)]);

function svg(tag, set, of = []) {
  const e = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [key, value] of Object.entries(set)) e.setAttribute(key, value);
  e.append(...of);
  return e;
}

/* The top of an axis: twice a round number, so that the middle is round too. `unit` is 1024 for bytes. */
function ceiling(most, unit) {
  const scale = unit ** Math.max(0, Math.floor(Math.log(most / 2) / Math.log(unit)));
  return 2 * scale * [1, 2, 3, 5, 10, 15, 20, 30, 50, 100, 150, 200, 300, 500, unit].find(half => 2 * scale * half >= most);
}

/* The quarter hours within the chart, as [step, label], in UTC like every other time on the page. */
function quarters(c) {
  const all = [];
  for (let s = Math.ceil(c.from_s / 900) * 900; s < c.from_s + c.unserved_s.length * c.step_s; s += 900)
    all.push([(s - c.from_s) / c.step_s, new Date(s * 1000).toISOString().slice(11, 16)]);
  return all;
}

/* `series`: [name, a value for each step or null, number of its colour, whether its server is gone]. A gap is a gap. */
function chart(title, series, c, print, unit) {
  const unserved = c.unserved_s, n = unserved.length, times = quarters(c);
  const most = ceiling(Math.max(1, ...series.flatMap(s => s[1]).filter(v => v != null)), unit);
  const parts = unserved.flatMap((s, i) => s ? [svg('rect', { x: i - .5, y: 0, width: 1, height: 40 })] : []);
  parts.push(...[0, 20].map(y => svg('line', { x1: 0, x2: n - 1, y1: y, y2: y })), ...times.map(([x]) => svg('line', { x1: x, x2: x, y1: 0, y2: 40 })));
  series.forEach(([, values, k]) => {
    let run = [];
    for (let i = 0; i <= n; i++) {
      if (i < n && values[i] != null) { run.push(i + ',' + (40 - 40 * values[i] / most).toFixed(1)); continue; }
      if (run.length === 1) run.push(run[0]);
      if (run.length) parts.push(svg('polyline', { class: 'c' + k % 4, points: run.join(' '), 'stroke-linecap': 'round' }));
      run = [];
    }
  });
  const said = series.map(([name, values, , lost]) => {
    const seen = values.filter(v => v != null);
    return [name, seen.length ? (lost || values.slice(-2).every(v => v == null) ? 'unknown' : print(seen[seen.length - 1])) + ', peak ' + print(Math.max(...seen)) : 'no data'];
  });
  const key = k => svg('svg', { class: 'key', viewBox: '0 0 30 4', 'aria-hidden': 'true' }, [svg('polyline', { class: 'c' + k % 4, points: '0,2 30,2' })]);
  const tick = ([x, text]) => {
    const label = make('span', text);
    label.style.left = 100 * x / (n - 1) + '%';
    return label;
  };
  return make('figure', [make('h3', [title, make('small', ' last hour, UTC')]),
    make('div', [make('div', [most, most / 2, 0].map(v => make('span', print(v))), 'values'),
      svg('svg', { viewBox: `0 0 ${n - 1} 40`, preserveAspectRatio: 'none', role: 'img', 'aria-label': title + ' over the last hour' }, parts),
      make('div', times.map(tick), 'times')], 'plot'),
    make('figcaption', said.map(([name, text], i) => make('span', [name ? key(series[i][2]) : '', make('b', name), ' ' + text])))], 'chart');
}

function course(c) {
  const all = c.databases.sort((a, b) => a.name < b.name ? -1 : 1).map((d, k) => ({ ...d, k }));
  const lag = all.filter(d => d.lag_bytes.some(v => v)), used = all.filter(d => d.connections.some(v => v != null));
  const rate = c.wal_bytes.map((v, i, of) => v == null || i === of.length - 1 ? null : v / c.step_s); /* the last step is not over */
  const out = c.unserved_s.reduce((sum, s) => sum + (s || 0), 0);
  const charts = [
    chart('Replication lag', (lag.length ? lag : all).map(d => [d.name, d.lag_bytes, d.k, d.current === false]), c, bytes, 1024),
    chart('Connections', used.map(d => [d.name, d.connections, d.k, d.current === false]), c, String, 1000),
    chart('WAL written', [['', rate, 0]], c, v => bytes(v) + '/s', 1024)];
  if (out) charts[0].append(make('p', 'Shaded: no primary accepted writes.', 'faint'));
  return charts;
}

/* ---- other clusters ---- */

function cluster(c) {
  const o = c.overview, tone = o && !c.why ? o.tone : 'faint';
  const link = make('a', o ? o.cluster : c.from);
  link.href = c.from + '/';
  return make('li', [make('b', [signs[tone] + ' ', link, ' ' + (c.why ? 'no answer' : headline(o))]), make('p', c.why || o.sentence),
    make('span', o ? 'as ' + o.member + ' sees it, ' + age(c.age_ms) : '', 'faint')], tone);
}

/* ---- turns ---- */

async function read(path) {
  const answer = await fetch(path, { cache: 'no-store', signal: AbortSignal.timeout(4000) });
  const body = await answer.json();
  if (!answer.ok) throw Object.assign(new Error((body.error && body.error.message) || 'status ' + answer.status), { status: answer.status });
  return body;
}

function show(o, others) {
  const asked = others.own;
  banner(o.tone, o.cluster, 'as ' + o.member + ' sees it' + (asked ? ', ' + age(asked.age_ms) : ''), headline(o), sentence(o));
  const lines = asked ? [{ tone: 'warn', text: `${others.member} on this host does not answer: showing the view of ${o.member}` }] : [];
  put('lines', [...lines, ...o.lines], all => all.map(l => make('li', l.text, l.tone)));
  put('facts', facts(o), all => all.map(([what, value]) => make('div', [make('dt', what), make('dd', String(value))])));
  put('sites', o.members.map(steady), sites);
  put('links', o, links);
  put('changes', o.changes, all => all.length ? all.map(change) : [make('li', 'This member has recorded no change of primary.')]);
  put('events', o.events, all => all.map(event));
}

let known = null, due = 0;
async function turn() {
  try {
    const others = await read('clusters');
    put('clusters', others.clusters, all => all.map(cluster));
    if (Date.now() >= due) {
      put('course', await read('course'), course);
      due = Date.now() + 10000;
    }
    const o = others.own ? others.own.overview : await read('overview');
    show(o, others);
    known = o;
    document.body.classList.remove('old');
    at('read').textContent = 'Updated at ' + new Date().toLocaleTimeString() + '.';
    document.body.dataset.read = o.level;
  } catch (e) {
    document.body.classList.add('old');
    banner('faint', known ? known.cluster : 'pgmesh', '', 'no answer', e.message + (known ? '. The data below is out of date.' : '.'));
    document.body.dataset.read = 'no';
  }
  setTimeout(turn, document.hidden ? 5000 : 1000);
}
turn();
