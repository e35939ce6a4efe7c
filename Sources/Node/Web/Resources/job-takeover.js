// @ts-check
// Describes how a job passes from a failed coordinator to another node.
import { called } from './dom.js';
import { isIdle, sentence } from './job-words.js';

/** @typedef {import('./job-story.js').Story['events']} Events */

/** For this long, a new coordinator without running tasks is still collecting their states. */
const handoverSeconds = 15;
const maxNews = 3;

/**
 * Returns what a running job does during a takeover, or an empty text at other times.
 * @param {Omit<import('./job-feed.js').JobNow, 'state' | 'run'>} now
 * @param {{ node: string, state: string }[]} members
 * @param {number} age the seconds since the coordinator changed
 */
export function handoverText(now, members, age) {
  const name = called(now.coordinator);
  if (members.some(({ node, state }) => node === now.coordinator && state !== 'alive')) {
    const text = `Waiting for another node to take over, because the coordinator ${name} does not answer.`;
    return `${text} ${sentence(now.note ?? '')}`.trim();
  }
  const isStarting = !now.note && (now.phase === 'accepted' || isIdle(now));
  return isStarting && age < handoverSeconds ? `Node ${name} is taking over the job.` : '';
}

/**
 * Returns the takeovers in a job's history, each with the node that it replaced. A coordinator that fails in
 * its first seconds leaves no history, so only a page that was open then knows of it.
 * @param {Events} events
 * @param {string[]} seen the names of the coordinators that the page has seen, in their order
 * @returns {Events}
 */
export function takeoversOf(events, seen) {
  const terms = events.filter(({ kind }) => kind === 'begin');
  const names = terms.map(({ text }) => /^Node (.+) (?:coordinates|took over)/.exec(text)?.[1] ?? '');
  return terms.flatMap((event, place) => {
    const name = names[place];
    const former = place ? names[place - 1] : seen[seen.indexOf(name) - 1];
    if (!name || !former || former === name) return event.isBad ? [event] : [];
    return [{ ...event, text: `Node ${name} took over as coordinator from ${former}` }];
  });
}

/**
 * Returns the events for a job's headline, the earliest first. These are the latest takeovers and, while the
 * job runs and there is room, the latest changes of its nodes.
 * @param {Pick<import('./job-story.js').Story, 'state' | 'events'>} story
 * @param {Events} takeovers
 */
export function newsOf({ state, events }, takeovers) {
  const changes = state === 'running' ? events.filter(({ kind }) => kind === 'member') : [];
  return [...changes, ...takeovers].slice(-maxNews).sort((a, b) => a.time - b.time);
}
