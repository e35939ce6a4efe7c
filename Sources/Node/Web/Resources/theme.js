// Before the first paint: the theme that the reader chose here, otherwise the system's; the world for a map.
(() => {
  const chosen = localStorage.getItem('arbutus.theme');
  if (chosen === 'light' || chosen === 'dark') document.documentElement.dataset.theme = chosen;
  if (['', '#/', '#/map', '#/map/'].includes(location.hash)) document.documentElement.classList.add('at-map');
})();
