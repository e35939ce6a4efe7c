// What the keyboard does with a tool that draws on a map: the middle of the map is its pointer.

/**
 * Enter sets a corner in the middle of the map, Escape puts the tool away.
 * @param {{ map: L.Map, button: HTMLButtonElement, isOn: boolean, turn: (isOn: boolean) => void }} tool
 * @param {(corner: L.LatLng) => void} set
 */
export function drawByKeys(tool, set) {
  const element = tool.map.getContainer();
  element.addEventListener('keydown', (event) => {
    if (!tool.isOn || event.target !== element) return;
    if (event.key === 'Escape') {
      tool.turn(false);
      tool.button.focus();
    }
    if (event.key !== 'Enter') return;
    event.preventDefault();
    set(tool.map.getCenter());
  });
}
