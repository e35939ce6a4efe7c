// Coordinates as people write them, and those in links to maps. Pure.

/** Degrees with decimals, or with minutes and seconds. */
const digits = String.raw`\d+(?:[.,]\d+)?`;
const angle = String.raw`([-+]?${digits})\s*°?\s*(?:(${digits})\s*'\s*(?:(${digits})\s*"\s*)?)?`;
const part = String.raw`(?:([NSEW])\s*${angle}|${angle}\s*([NSEW])?)`;
const pair = new RegExp(String.raw`^${part}[\s,;/]+${part}$`, 'i');
/** What stands between the two when nothing else does: `47.07N15.44E`. */
const close = new RegExp(String.raw`^${angle}\s*([NS])\s*${angle}\s*([EW])$`, 'i');

const number = (text) => Number((text ?? '0').replace(',', '.'));

/** @returns {{ value: number, letter: string }} */
function read([before, d1, m1, s1, d2, m2, s2, after]) {
  const [degrees, minutes, seconds] = before ? [d1, m1, s1] : [d2, m2, s2];
  const size = Math.abs(number(degrees)) + number(minutes) / 60 + number(seconds) / 3600;
  const letter = (before ?? after ?? '').toUpperCase();
  const isNegative = degrees.startsWith('-') || 'SW'.includes(letter || '-');
  return { value: isNegative ? -size : size, letter };
}

/**
 * Finds a place in `47.07, 15.44`, `47°04'N 15°26'E`, `15.44E 47.07N`, `47,07 15,44` or a link to a map.
 * @param {string} text
 * @returns {{ latitude: number, longitude: number } | null} null for anything else
 */
export function placeIn(text) {
  const plain = text
    .trim()
    .replace(/[−–]/g, '-')
    .replace(/º/g, '°')
    .replace(/''|[″”“]/g, '"')
    .replace(/[′’‘´`]/g, "'")
    .replace(/^[([]|[)\]]$/g, '');
  if (/^(https?|geo):/i.test(plain)) return inLink(plain);
  const match = pair.exec(plain);
  if (match) return placed(read(match.slice(1, 9)), read(match.slice(9, 17)));
  const tight = close.exec(plain);
  if (tight) {
    const [, d1, m1, s1, north, d2, m2, s2, east] = tight;
    const none = [undefined, undefined, undefined, undefined];
    return placed(read([...none, d1, m1, s1, north]), read([...none, d2, m2, s2, east]));
  }
  // `47,15` is one number with a comma, or two.
  const whole = /^(-?\d+),(-?\d+)$/.exec(plain);
  return whole && onGlobe(Number(whole[1]), Number(whole[2]));
}

/** Which of two angles is the latitude: letters say so, else it comes first. */
function placed(first, second) {
  const isTurned = 'EW'.includes(first.letter || '-') || 'NS'.includes(second.letter || '-');
  const [latitude, longitude] = isTurned ? [second, first] : [first, second];
  if ('EW'.includes(latitude.letter || '-') || 'NS'.includes(longitude.letter || '-')) return null;
  return onGlobe(latitude.value, longitude.value);
}

function onGlobe(latitude, longitude) {
  const isThere = Math.abs(latitude) <= 90 && Math.abs(longitude) <= 180;
  return isThere ? { latitude, longitude } : null;
}

/** OpenStreetMap, Google, Apple, Bing and `geo:`. */
function inLink(link) {
  const two = String.raw`(-?\d+(?:\.\d+)?)`;
  // Coordinates are ASCII, and other escapes may be invalid UTF-8.
  const text = link.replace(/%[0-7][\da-f]/gi, decodeURIComponent);
  const forms = [
    String.raw`[?&]mlat=${two}&mlon=${two}`,
    String.raw`!3d${two}!4d${two}`,
    String.raw`#map=[\d.]+/${two}/${two}`,
    String.raw`@${two},${two}`,
    String.raw`[?&](?:q|ll|query|center|cp|destination)=(?:loc:)?${two}[,~ +]+${two}`,
    String.raw`^geo:${two},${two}`,
  ];
  for (const form of forms) {
    const match = new RegExp(form, 'i').exec(text);
    if (match) return onGlobe(Number(match[1]), Number(match[2]));
  }
  return null;
}

/**
 * A place for people: `47.0700° N, 15.4400° E`.
 * @param {{ latitude: number, longitude: number }} place
 */
export function written({ latitude, longitude }) {
  const side = (value, [more, less]) => `${Math.abs(value).toFixed(4)}° ${value < 0 ? less : more}`;
  return `${side(latitude, 'NS')}, ${side(longitude, 'EW')}`;
}
