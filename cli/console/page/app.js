// Which view the address names, and who looks at it.
import {Life, ask, keepToken} from './api.js';
import {h, patch} from './dom.js';

const VIEWS = new Set(['overview', 'brokers', 'topics', 'groups', 'transactions', 'timeline']);
const main = document.querySelector('main');
const nav = document.querySelector('nav');
const view = document.getElementById('view');
let session;
let life;

function loginForm() {
  const user = h('input', {autocomplete: 'username', autocapitalize: 'none', required: true});
  const password = h('input', {type: 'password', autocomplete: 'current-password', required: true});
  const button = h('button.primary', 'Log in');
  const refusal = h('', {role: 'alert'});
  async function onsubmit(event) {
    event.preventDefault();
    button.disabled = true;
    try {
      keepToken((await ask('login', {user: user.value, password: password.value})).token);
      await start();
    } catch (error) {
      patch(refusal, h('p.notice.bad', /invalid (credentials|username)/i.test(error.message) ? 'The user or the password is wrong.' : error.message));
      button.disabled = false;
      password.select();
    }
  }
  return h('form.card.login', {onsubmit}, h('h1', `Log in to ${session.name}`),
    h('p.quiet', 'With your Kafka user. You will see what its ACLs allow.'),
    h('label', 'User', user), h('label', 'Password', password), refusal, button);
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
  if (session.needsLogin) {
    view.replaceChildren(loginForm());
    return view.querySelector('input').focus();
  }
  try {
    const [first, ...path] = location.hash.slice(2).split('/').map(decodeURIComponent);
    const name = VIEWS.has(first) ? first : 'overview';
    for (const link of nav.children) link.ariaCurrent = (link.hash.slice(2) || 'overview') === name ? 'page' : null;
    const module = await import(`./${name}.js`);
    if (own !== life) return;
    view.replaceChildren(h('.stack', module.default(own, session, ...path)));
    document.title = `${view.querySelector('h1').textContent} · ${session.name} · Penstock`;
  } catch (error) {
    own.tell(show, error);
  }
}

async function start() {
  try {
    session = await ask('session');
  } catch (error) {
    view.replaceChildren(h('p.notice.bad', error.message));
    return setTimeout(start, 3000);
  }
  patch(document.getElementById('who'), h('strong', session.name),
    h('span.quiet', [session.user, !session.mayWrite && 'read-only'].filter(Boolean).join(' · ')),
    session.hasLogins && !session.needsLogin && h('button', {onclick: logOut}, 'Log out'));
  await show();
}

addEventListener('hashchange', async () => {
  await show();
  scrollTo(0, 0);
  if (!session.needsLogin) main.focus({preventScroll: true});
});
addEventListener('loggedout', () => {
  life?.end();
  start();
});
addEventListener('keydown', (event) => {
  const search = view.querySelector('input[type=search]');
  if (event.key !== '/' || !search || event.target.matches('input, textarea, select')) return;
  event.preventDefault();
  search.focus();
});
document.getElementById('skip').onclick = () => main.focus();
start();
