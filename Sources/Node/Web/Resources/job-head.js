// The head of a job's page: its title, how it stands, and what can be done.
import { h, fill, say, clock, duration } from './dom.js';
import { setAddress } from './address.js';
import { cluster, onMembers, send } from './api.js';
import { mayChange } from './session.js';
import { deletion } from './job-parts.js';
import { handoverText } from './job-takeover.js';
import { chip, day, hasMosaic, sentence, standing } from './job-words.js';

/** When the job began and how long it took, as far as that is known. */
function times({ created, started, finished }) {
  const begin = started ?? created;
  if (!finished) return begin ? `Started ${day(begin)}.` : '';
  if (!begin) return `Ended ${day(finished)}.`;
  const seconds = (new Date(finished) - new Date(begin)) / 1000;
  return `Ended ${day(finished)}, after ${duration(seconds)}.`;
}

/** The title, the state in words, and what can be done. */
export class JobHead {
  #title = h('h1', {}, '…');
  #owner = h('p', { class: 'soft small' });
  #inputs = h('p', { class: 'soft small' });
  #chip = h('span', {});
  #about = h('p', { class: 'soft small', role: 'status' });
  #news = h('ol', { class: 'log news', 'aria-label': 'Failures and takeovers', 'aria-live': 'polite' });
  #error = h('p', { class: 'error', role: 'alert' });
  #actions = h('div', { class: 'row read-only' });
  #deletion = h('div', { class: 'place' });
  #state = '';
  #times = '';
  #hasMap = true;
  #now;
  /** When the page heard of a new coordinator, in milliseconds since 1970. */
  #movedAt = 0;
  /** Stops following the members. A coordinator that has failed sends no event about that. */
  close = onMembers(() => this.#now && this.show(this.#now));

  /**
   * @param {string} job
   * @param {() => Promise<void>} changed called when the reader has cancelled or resumed the job
   */
  constructor(job, changed) {
    Object.assign(this, { job, changed });
    const lines = [this.#title, this.#about, this.#news, this.#owner, this.#inputs, this.#error];
    const text = h('div', { class: 'grow' }, ...lines);
    this.element = h('div', { class: 'head' }, text, this.#chip, this.#actions, this.#deletion);
  }

  /** @param {object} answer the job as `/jobs/ID` tells it */
  name(answer) {
    const title = answer.title || 'Untitled';
    say(this.#title, title);
    say(this.#owner, answer.owner ? `Owner: ${answer.owner}` : '');
    this.#owner.hidden = !answer.owner;
    const links = (answer.inputs ?? []).map((id) => h('a', { href: `#/job/${id}` }, `job:${id.slice(0, 8)}`));
    fill(this.#inputs, 'Inputs:', ...links.flatMap((link) => [' ', link]));
    this.#inputs.hidden = links.length === 0;
    this.#actions.classList.toggle('read-only', !mayChange(answer));
    // The reader may be on another page by now.
    if (this.element.isConnected) document.title = `${title} · Arbutus`;
    this.#times = times(answer);
    const leave = () => setAddress(this.element, '#/jobs', 'open');
    fill(this.#deletion, deletion(answer, leave));
  }

  /** @param {import('./job-feed.js').JobNow} now */
  show(now) {
    const isLive = now.state === 'running';
    if (this.#now?.state === 'running' && this.#now.coordinator !== now.coordinator) this.#movedAt = Date.now();
    this.#now = now;
    const about = isLive
      ? handoverText(now, cluster.members, (Date.now() - this.#movedAt) / 1000) || standing(now, now.note)
      : `${this.#times} ${sentence(now.note ?? '')}`.trim();
    say(this.#about, about);
    this.#about.classList.toggle('waits', isLive && about.startsWith('Waiting'));
    if (now.state === this.#state) return;
    this.#state = now.state;
    fill(this.#chip, chip(now.state));
    fill(
      this.#actions,
      isLive && this.#act('Cancel', 'danger', () => send(`/jobs/${this.job}`, undefined, 'DELETE')),
      !isLive && now.state !== 'complete' && this.#act('Resume', '', () => send(`/jobs/${this.job}/resume`)),
      hasMosaic(now) && this.#hasMap && h('a', { class: 'button main', href: `#/map/${this.job}` }, 'Open on the map'),
    );
  }

  /** @param {{ time: number, text: string }[]} news */
  tell(news) {
    const line = ({ time, text }) => h('li', {}, h('time', {}, clock(time)), h('span', {}, `${text}.`));
    const lines = news.map(line);
    // Unchanged news is left alone, so that screen readers say it once.
    if (lines.map((one) => one.textContent).join('') !== this.#news.textContent) fill(this.#news, lines);
  }

  /** The job makes tables, which the page *Map* does not show. */
  hideMap() {
    this.#hasMap = false;
    this.#actions.querySelector('a.main')?.remove();
  }

  #act(text, kind, run) {
    const press = async () => {
      button.disabled = true;
      say(this.#error, '');
      try {
        const { unconfirmed = [] } = await run();
        say(this.#error, unconfirmed.map((node) => sentence(node.message)).join(' '));
        await this.changed();
      } catch (error) {
        say(this.#error, error.message);
      }
      button.disabled = false;
    };
    const button = h('button', { class: kind, onclick: press }, text);
    return button;
  }
}
