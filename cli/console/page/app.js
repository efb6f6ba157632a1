// Which view the address names, and who looks at it.
import {pathParts} from './address.js';
import {Life, adoptToken, ask, askAhead, forgetAhead, hasToken, isTokenReplaced, keepToken} from './api.js';
import {h, patch} from './dom.js';
import {zoneName} from './zone.js';

const VIEWS = new Set(['overview', 'brokers', 'topics', 'traffic', 'groups', 'transactions', 'connectors', 'acls', 'backups', 'timeline']);
const main = document.querySelector('main');
const nav = document.querySelector('nav');
const view = document.getElementById('view');
let session;
let life;
let starts = 0;

function showLogin(byToken = !session.takesPasswords) {
  const user = h('input', {autocomplete: 'username', autocapitalize: 'none', required: true});
  const password = h('input', {type: 'password', autocomplete: byToken ? 'off' : 'current-password', required: true});
  const button = h('button.primary', 'Log in');
  const refusal = h('', {role: 'alert'}, hasToken() && h('p.notice', 'Your session has ended. Log in again to continue.'));
  async function onsubmit(event) {
    event.preventDefault();
    button.disabled = true;
    try {
      const login = byToken ? {token: password.value.trim().replace(/^Bearer +/i, '')} : {user: user.value, password: password.value};
      keepToken((await ask('login', login)).token);
      await start();
    } catch (error) {
      const wrong = byToken ? 'The brokers do not accept this token.' : 'Incorrect user name or password.';
      patch(refusal, h('p.notice.bad', /invalid(_token| credentials| username)/i.test(error.message) ? wrong : error.message));
      button.disabled = false;
      password.select();
    }
  }
  view.replaceChildren(h('form.card.login', {onsubmit}, h('h1', `Log in to ${session.name}`),
    h('p.quiet', `Use ${byToken ? 'an OAuth access token for' : 'the credentials of'} your Kafka user. Its ACLs determine what you can see.`),
    !byToken && h('label', 'User', user), h('label', byToken ? 'Token' : 'Password', password), refusal, button,
    session.takesPasswords && session.takesTokens &&
      h('button', {type: 'button', onclick: () => showLogin(!byToken)}, byToken ? 'Use a password' : 'Use a token')));
  view.querySelector('input').focus();
}

async function logOut() {
  await ask('logout').catch(() => {});
  keepToken(null);
  await start();
}

async function show() {
  life?.end();
  const own = life = new Life();
  nav.hidden = session.needsLogin;
  patch(document.getElementById('zone'), 'Times are in', zoneName().split(' ').map((part) => [' ', h('span', part)]));
  if (session.needsLogin) return showLogin();
  try {
    const [first, ...path] = pathParts();
    const name = VIEWS.has(first) ? first : 'overview';
    for (const link of nav.children) link.ariaCurrent = (link.hash.slice(2) || 'overview') === name ? 'page' : null;
    const module = await import(`./${name}.js`);
    if (own.signal.aborted) return;
    view.replaceChildren(h('.stack', module.default(own, session, ...path)));
    document.title = `${view.querySelector('h1').textContent} · ${session.name} · Penstock`;
  } catch (error) {
    own.tell(show, error);
  }
}

async function start() {
  const own = ++starts;
  life?.end();
  view.replaceChildren();
  adoptToken();
  if (!location.hash.slice(2)) askAhead('cluster');
  try {
    const response = await ask('session');
    if (own !== starts) return;
    session = response;
  } catch (error) {
    if (own !== starts) return;
    forgetAhead();
    view.replaceChildren(h('p.notice.bad', error.message));
    return setTimeout(start, 3000);
  }
  patch(document.getElementById('who'), h('strong', session.name),
    h('span.quiet', [session.user, !session.mayWrite && 'read-only'].filter(Boolean).join(' · ')),
    session.hasLogins && !session.needsLogin && h('button', {onclick: logOut}, 'Log out'));
  await show();
  forgetAhead();
}

addEventListener('hashchange', async () => {
  if (!session) return;  // start() will look at the address.
  await show();
  scrollTo(0, 0);
  if (!session.needsLogin) main.focus({preventScroll: true});
});
addEventListener('loggedout', start);
addEventListener('storage', () => isTokenReplaced() && start());
addEventListener('keydown', (event) => {
  const search = view.querySelector('input[type=search]');
  if (event.key !== '/' || !search || event.target.matches('input, textarea, select')) return;
  event.preventDefault();
  search.focus();
});
document.getElementById('skip').onclick = () => main.focus();
start();
