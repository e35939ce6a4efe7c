// Says that the node behind this page does not answer, and offers the others.
import { h, fill, called } from './dom.js';
import { cluster, onMembers, onReach } from './api.js';

/** Kept for pages that open without their node. */
const othersKey = 'arbutus.nodes';
/** More links would fill the window. */
const maxLinks = 8;
const banner = document.getElementById('banner');

function remember({ members }) {
  const others = members
    .filter((member) => !member.isSelf && member.state === 'alive' && member.facts?.pages)
    .map(({ node, facts }) => ({ name: called(node), pages: facts.pages }))
    .sort((a, b) => a.name.localeCompare(b.name));
  if (others.length) localStorage.setItem(othersKey, JSON.stringify(others));
}

function show() {
  const others = JSON.parse(localStorage.getItem(othersKey) ?? '[]');
  // Nodes with similar names often share a rack, so the links are spread over the list.
  const offered = others.filter((_, index) => index % Math.ceil(others.length / maxLinks) === 0);
  fill(
    banner,
    h('b', {}, cluster.node ? `${called(cluster.node)} does not answer.` : 'This node does not answer.'),
    others.length
      ? 'Open this page on another node:'
      : 'No other node with a web UI is known. This page keeps trying to reconnect.',
    offered.map(({ name, pages }) =>
      h('a', { class: 'button', href: `${pages}/${location.hash}`, title: pages }, name),
    ),
  );
}

/** Watches whether the node answers. */
export function watchReach() {
  onMembers(remember);
  onReach((isUp) => {
    if (!isUp) show();
    banner.hidden = isUp;
  });
  // The links lead to the page that is shown.
  addEventListener('hashchange', () => banner.hidden || show());
}
