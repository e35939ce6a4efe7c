// Where and when a photo was taken, as its camera wrote it into the JPEG (Exif 2.3). The stored photo loses
// both unless its owner keeps them.

/** Bytes from the start in which cameras write this. */
const most = 2 ** 18;
const tags = { date: 0x9003, changed: 0x0132, camera: 0x8769, places: 0x8825 };

/** Where the TIFF block of a JPEG begins; 0 without one. */
function startOf(view) {
  if (view.getUint16(0) !== 0xffd8) return 0;
  let place = 2;
  while (place + 10 < view.byteLength) {
    const marker = view.getUint16(place);
    if (marker === 0xffe1 && view.getUint32(place + 4) === 0x45786966) return place + 10;
    if (marker < 0xffe0 || marker > 0xfffe) return 0;
    place += 2 + view.getUint16(place + 2);
  }
  return 0;
}

/** The values of a TIFF block by their tags. */
class Fields {
  constructor(view, start) {
    Object.assign(this, { view, start, isLittle: view.getUint16(start) === 0x4949 });
  }

  number(place) {
    return this.view.getUint32(this.start + place, this.isLittle);
  }

  /** Where the fields of a list are, by tag. */
  list(place) {
    const found = new Map();
    const count = this.view.getUint16(this.start + place, this.isLittle);
    for (let number = 0; number < count; number += 1) {
      const field = place + 2 + 12 * number;
      found.set(this.view.getUint16(this.start + field, this.isLittle), field);
    }
    return found;
  }

  text(field) {
    const count = this.number(field + 4);
    const place = this.start + (count > 4 ? this.number(field + 8) : field + 8);
    const bytes = new Uint8Array(this.view.buffer, place, Math.min(count, 40));
    return String.fromCharCode(...bytes).replace(/\0.*$/s, '');
  }

  /** Degrees, minutes and seconds as one number. */
  angle(field) {
    const place = this.number(field + 8);
    const part = (at) => this.number(place + at) / (this.number(place + at + 4) || 1);
    return part(0) + part(8) / 60 + part(16) / 3600;
  }
}

function place(fields, first) {
  if (!first.has(tags.places)) return null;
  const own = fields.list(fields.number(first.get(tags.places) + 8));
  if (!own.has(2) || !own.has(4)) return null;
  const sign = (tag, letter) => (own.has(tag) && fields.text(own.get(tag)) === letter ? -1 : 1);
  const latitude = sign(1, 'S') * fields.angle(own.get(2));
  const longitude = sign(3, 'W') * fields.angle(own.get(4));
  // Cameras without a signal write zeros.
  const isKnown = Math.abs(latitude) <= 90 && Math.abs(longitude) <= 180 && (latitude || longitude);
  if (!isKnown) return null;
  return { type: 'Point', coordinates: [longitude, latitude].map((value) => Number(value.toFixed(6))) };
}

function day(fields, first) {
  const camera = first.has(tags.camera) ? fields.list(fields.number(first.get(tags.camera) + 8)) : new Map();
  const field = camera.get(tags.date) ?? first.get(tags.changed);
  const match = field !== undefined && /^(\d{4}):(\d\d):(\d\d)/.exec(fields.text(field));
  return match && Date.parse(match.slice(1, 4).join('-')) ? match.slice(1, 4).join('-') : null;
}

/**
 * Where and when a photo was taken; null for what it does not say.
 * @param {Blob} file
 * @returns {Promise<{ geometry: object | null, date: string | null }>}
 */
export async function originOf(file) {
  const nothing = { geometry: null, date: null };
  try {
    const view = new DataView(await file.slice(0, most).arrayBuffer());
    const start = startOf(view);
    if (!start) return nothing;
    const fields = new Fields(view, start);
    const first = fields.list(fields.number(4));
    return { geometry: place(fields, first), date: day(fields, first) };
  } catch (error) {
    // What is damaged counts as absent, as viewers have it.
    if (error instanceof RangeError) return nothing;
    throw error;
  }
}
