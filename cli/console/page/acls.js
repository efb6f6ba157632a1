// @ts-check
// Lists the cluster's ACLs, and those that apply to one principal or resource.
import {parameter, setParameters} from './address.js';
import {h, patch} from './dom.js';
import {number} from './format.js';
import {Listing, heading, pill} from './parts.js';

/**
 * @typedef {{principal: string, permission: string, operation: string, resourceType: string, resourceName: string,
 *   patternType: string, host: string}} Acl
 * @typedef {{authorized: boolean, hasAuthorizer?: boolean, count?: number, acls?: Acl[]}} AclResponse
 */

const REFRESH_MS = 10000;
const RESOURCE_TYPES = ['ANY', 'TOPIC', 'GROUP', 'CLUSTER', 'TRANSACTIONAL_ID', 'DELEGATION_TOKEN', 'USER'];

/** Converts DESCRIBE_CONFIGS to DescribeConfigs, as kafka-acls.sh takes it. @param {string} name */
const titled = (name) => name.split('_').map((word) => word[0] + word.slice(1).toLowerCase()).join('');

/** @param {Acl} acl */
const patternOf = (acl) => acl.patternType === 'LITERAL' && acl.resourceName === '*' ? 'Wildcard' : titled(acl.patternType);

/**
 * @param {string} title
 * @param {keyof Acl} field
 * @param {(acl: Acl) => unknown} cell
 * @param {string} [kind]
 */
const column = (title, field, cell, kind) => ({title, cell, kind, sort: (/** @type {Acl} */ acl) => acl[field]});

const COLUMNS = [
  column('Principal', 'principal', (acl) => [h('span.name', acl.principal), acl.host !== '*' && h('small', `from ${acl.host}`)]),
  column('Permission', 'permission', (acl) => pill(acl.permission === 'ALLOW' ? 'good' : 'bad', titled(acl.permission)), 'wide'),
  column('Operation', 'operation', (acl) => [h('span.name', titled(acl.operation)), h('small.narrow', titled(acl.permission))]),
  column('Resource', 'resourceName', (acl) => [h('span.name', acl.resourceName), h('small', `${titled(acl.resourceType)} · ${patternOf(acl)}`)])];

/** @param {AclResponse} response */
function noticeOf({authorized, hasAuthorizer, count = 0, acls = []}) {
  if (!authorized) return h('p.notice', 'Viewing ACLs requires the Describe permission on the cluster.');
  if (!hasAuthorizer) return h('p.notice.warn', 'This cluster has no authorizer, so it has no ACLs and every client may do everything.');
  return count > acls.length &&
    h('p.notice.warn', `Only ${number(acls.length)} of ${number(count)} ACLs are listed. Search by principal or resource to see the others.`);
}

/** @param {import('./api.js').Life} life */
export default function aclsView(life) {
  const principal = h('input', {placeholder: 'User:alice', autocapitalize: 'none', value: parameter('principal')});
  const type = h('select', RESOURCE_TYPES.map((name) => h('option', {value: name, selected: name === parameter('resourceType')}, titled(name))));
  const name = h('input', {placeholder: 'any', autocapitalize: 'none', value: parameter('resourceName')});
  const notice = h('.stack');
  const listing = new Listing({what: 'ACLs', columns: COLUMNS, none: 'No ACLs were found.', tools: null,
    text: (/** @type {Acl} */ acl) => `${Object.values(acl).join(' ')} ${titled(acl.operation)} ${titled(acl.resourceType)}`});
  const typed = () => ({principal: principal.value.trim() || undefined, resourceType: type.value, resourceName: name.value.trim() || undefined});
  let query = typed();

  async function refresh() {
    const sent = query;
    /** @type {AclResponse} */
    const response = await life.ask('acls', sent);
    if (sent !== query) return;
    patch(notice, noticeOf(response));
    content.hidden = !response.acls;
    listing.set(response.acls ?? []);
  }

  /** @param {Event} event */
  function onsubmit(event) {
    event.preventDefault();
    query = typed();
    setParameters(query);
    refresh().then(() => life.tell(refresh, null), (error) => life.tell(refresh, error));
  }

  const content = h('.stack', {hidden: true},
    h('form.tools.query', {onsubmit}, h('label.grow', 'Principal', principal), h('label', 'Resource type', type),
      h('label.grow', 'Resource name', name), h('button', 'Search')),
    h('p.quiet', 'A search includes the wildcard and prefixed ACLs that apply. Super users need no ACLs, and are not listed.'), listing.element);
  life.every(refresh, REFRESH_MS);
  return [heading('ACLs'), notice, content];
}
