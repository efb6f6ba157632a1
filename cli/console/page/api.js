// The console's calls (cli/console/calls.h), and asking them again for as long as a view is looked at.
import {h, patch} from './dom.js';

// Not a cookie: those go to every port of a host, and with requests that other sites make.
const TOKEN = 'penstock-session';
const PAUSE_MS = 2000;

export const hasToken = () => localStorage.getItem(TOKEN) !== null;

export function keepToken(token) {
  if (token) localStorage.setItem(TOKEN, token);
  else localStorage.removeItem(TOKEN);
}

function send(call, values, signal) {
  const headers = {'Content-Type': 'application/json'};
  const token = localStorage.getItem(TOKEN);
  if (token) headers.Authorization = `Bearer ${token}`;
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

// The life of one view: all that it has asked for ends when it is left.
export class Life {
  #ending = new AbortController();
  #troubles = new Map();
  signal = this.#ending.signal;

  ask = (call, values) => ask(call, values, this.signal);

  end() {
    this.#ending.abort();
    patch(document.getElementById('trouble'));
  }

  // Shows a failure above the view until the same `source` tells of none.
  tell(source, error) {
    if (this.signal.aborted) return;
    if (error) this.#troubles.set(source, error.message);
    else this.#troubles.delete(source);
    patch(document.getElementById('trouble'), [...new Set(this.#troubles.values())].map((text) => h('p.notice.bad', text)));
  }

  // Runs `work` now and then again and again, but not in a hidden tab, and less often when it takes long:
  // a page must not be what keeps a large cluster busy.
  async every(work, pauseMs = PAUSE_MS) {
    while (!this.signal.aborted) {
      const began = performance.now();
      await work().then(() => this.tell(work, null), (error) => this.tell(work, error));
      const pause = Math.max(pauseMs, Math.min(15000, 5 * (performance.now() - began)));
      await new Promise((resume) => setTimeout(resume, pause));
      while (document.hidden && !this.signal.aborted) {
        await new Promise((resume) => document.addEventListener('visibilitychange', resume, {once: true}));
      }
    }
  }
}
