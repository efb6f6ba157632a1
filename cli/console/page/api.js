// The console's calls (cli/console/calls.h), and asking them again for as long as a view is looked at.
import {h, patch} from './dom.js';
import {time} from './format.js';

// Not a cookie: those go to every port of a host, and with requests that other sites make.
const TOKEN = 'penstock-session';
const PAUSE_MS = 2000;

// All tabs share the stored token. Each tab keeps the one whose user it shows, so that it never acts as another user.
let ownToken = null;

export const hasToken = () => ownToken !== null;
export const isTokenReplaced = () => localStorage.getItem(TOKEN) !== ownToken;

export function adoptToken() {
  ownToken = localStorage.getItem(TOKEN);
}

export function keepToken(token) {
  if (token) localStorage.setItem(TOKEN, token);
  else localStorage.removeItem(TOKEN);
}

function send(call, values, signal) {
  const headers = {'Content-Type': 'application/json'};
  if (ownToken) headers.Authorization = `Bearer ${ownToken}`;
  return fetch(`api/${call}`, {method: 'POST', headers, body: JSON.stringify(values), signal}).catch(() => null);
}

// A call that is on its way before its view is there. The first ask() for it without values takes it.
const ahead = new Map();
export const askAhead = (call) => ahead.set(call, send(call, {}));
export const forgetAhead = () => ahead.clear();

export async function ask(call, values = {}, signal = undefined) {
  const sent = (!Object.keys(values).length && ahead.get(call)) || send(call, values, signal);
  ahead.delete(call);
  const reply = await sent;
  if (!reply) throw new Error('Cannot reach the console server. Check that it is still running.');
  if (reply.ok) return reply.json();
  if (reply.status === 401 && call !== 'login') dispatchEvent(new Event('loggedout'));
  const text = await reply.text();
  const isJson = reply.headers.get('Content-Type')?.includes('json');
  throw Object.assign(new Error(isJson ? JSON.parse(text).error : text), {status: reply.status});
}

// Returns whether the console's response was lost, so that the call may have taken effect. A proxy reports that as 502 or 504.
export const isResponseLost = ({status}) => [undefined, 502, 504].includes(status);

// The life of one view: all that it has asked for ends when it is left.
export class Life {
  #ending = new AbortController();
  #troubles = new Map();
  signal = this.#ending.signal;

  ask = (call, values) => ask(call, values, this.signal);

  end() {
    this.#ending.abort();
    this.#troubles.clear();
    this.#showTroubles();
  }

  // Shows a failure above the view until the same `source` tells of none.
  tell(source, error) {
    if (this.signal.aborted) return;
    if (error) this.#troubles.set(source, error);
    else this.#troubles.delete(source);
    this.#showTroubles();
  }

  // What a failed refresh leaves in the view must not pass for the current state.
  #showTroubles() {
    const errors = [...this.#troubles.values()];
    const shownMs = Math.min(...errors.map((error) => error.shownMs ?? Infinity));
    document.getElementById('view').classList.toggle('outdated', shownMs < Infinity);
    patch(document.getElementById('trouble'), [...new Set(errors.map((error) => error.message))].map((text) => h('p.notice.bad', text)),
      shownMs < Infinity && h('p.notice.warn', `The current state is unknown. This view was last updated at ${time(shownMs)}.`));
  }

  // Runs `work` now and then again and again, but not in a hidden tab, and less often when it takes long:
  // a page must not be what keeps a large cluster busy.
  async every(work, pauseMs = PAUSE_MS) {
    let shownMs;
    while (!this.signal.aborted) {
      const began = performance.now();
      const failure = await work().then(() => null, (error) => error);
      if (!failure) shownMs = Date.now();
      this.tell(work, failure && {message: failure.message, shownMs});
      const pause = Math.max(pauseMs, Math.min(15000, 5 * (performance.now() - began)));
      await new Promise((resume) => setTimeout(resume, pause));
      while (document.hidden && !this.signal.aborted) {
        await new Promise((resume) => document.addEventListener('visibilitychange', resume, {once: true}));
      }
    }
  }
}
