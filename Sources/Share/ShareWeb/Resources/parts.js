// The page of the data share, and what it does while another page is open.
export const pages = {
  share: { title: 'Data share', icon: 'share', load: () => import('./page-share.js') },
};

/** Sends entries that were added without a connection. */
export async function begin() {
  if (localStorage.getItem('arbutus.waiting')) (await import('./share-outbox.js')).outbox.begin();
}
