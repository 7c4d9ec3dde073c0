// Links to a team's code and issues. Every address comes from another member, so each is checked here.
import {h} from './dom.js';

const GIT_LINE = /(?:^|\n\n)git:((?: [a-z]+=\S+)+)\s*$/;
const FORGES = {'bitbucket.org': ['commits', 'branch'], 'codeberg.org': ['commit', 'src/branch']};

// Undefined unless it is a plain http or https address.
function webAddress(text) {
  try {
    const url = new URL(text);
    return ['http:', 'https:'].includes(url.protocol) && !url.username && !url.password ? url : undefined;
  } catch {
    return undefined;
  }
}

// Without an address that is safe, it is only the label.
export function external(address, label) {
  const url = webAddress(address);
  return url ? h('a', {href: url.href, target: '_blank', rel: 'noopener noreferrer', title: url.href}, label) : h('span', {}, label);
}

// The port of ssh is not that of the web site.
function siteOf(remote = '') {
  const url = webAddress(remote.replace(/^(?:ssh|git):\/\/([^/:@]+)(?::\d+)?\//, 'https://$1/'));
  return url && `${url.origin}${url.pathname.replace(/\/$/, '')}`;
}

// A result's text, and the fields of the line that `finish_task` has appended to it.
export function splitResult(result) {
  const match = typeof result === 'string' && GIT_LINE.exec(result);
  if (!match) return {text: result};
  const fields = match[1].trim().split(' ').map((field) => [field.slice(0, field.indexOf('=')), field.slice(field.indexOf('=') + 1)]);
  return {text: result.slice(0, match.index), git: Object.fromEntries(fields)};
}

export function codeFacts({remote, branch, commit, pushed, uncommitted}) {
  const site = siteOf(remote);
  const [commits, branches] = site && FORGES[new URL(site).host] || ['commit', 'tree'];
  const hash = /^[0-9a-f]{7,64}$/.test(commit ?? '') && commit;
  const path = !branch?.includes('..') && branch?.toWellFormed().split('/').map(encodeURIComponent).join('/');
  const fact = (label, ...value) => h('div', {}, h('dt', {}, label), h('dd', {}, value));
  return h('dl', {class: 'code'},
    Boolean(remote) && fact('Repository', external(site, h('bdi', {}, site?.replace(/^https:\/\//, '') ?? remote))),
    Boolean(branch) && fact('Branch', external(site && path && `${site}/${branches}/${path}`, h('code', {}, h('bdi', {}, branch)))),
    Boolean(hash) && fact('Commit', external(site && `${site}/${commits}/${hash}`, h('code', {}, hash.slice(0, 12))),
      pushed === 'no' && [' ', h('span', {class: 'pill blocked'}, 'not pushed')],
      uncommitted === 'yes' && [' ', h('span', {class: 'pill blocked'}, 'uncommitted changes')]));
}

// What stands before the number in the address of the issue `#12` of a task; undefined if that is unknown.
export function issuesOf(task) {
  const own = /^(.*\/)(?:issues|pull)\/\d+$/.exec(webAddress(task.source?.url)?.href ?? '');
  const site = siteOf(splitResult(task.result).git?.remote);
  return own ? `${own[1]}issues/` : site && `${site}/issues/`;
}
