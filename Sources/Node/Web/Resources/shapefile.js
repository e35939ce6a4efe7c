// A Shapefile is several files that people choose together. The node takes them as one archive.

const parts = new Set(['shp', 'shx', 'dbf', 'prj', 'cpg']);
/** What programs write beside them, and the node does not need. */
const others = new Set(['sbn', 'sbx', 'qix', 'qmd', 'qpj', 'fix', 'xml']);

const endingOf = ({ name }) => name.split('.').pop().toLowerCase();
const stemOf = ({ name }) => name.toLowerCase().replace(/(\.shp)?\.[^.]*$/, '');

/** Sums of single bytes for the CRC-32 of ZIP archives. */
const sums = Uint32Array.from({ length: 256 }, (_, byte) => {
  let sum = byte;
  for (let bit = 0; bit < 8; bit += 1) sum = sum & 1 ? (sum >>> 1) ^ 0xedb88320 : sum >>> 1;
  return sum;
});

function sumOf(bytes) {
  let sum = 0xffffffff;
  for (const byte of bytes) sum = sums[(sum ^ byte) & 0xff] ^ (sum >>> 8);
  return ~sum >>> 0;
}

/** Numbers as ZIP has them, by their sizes in bytes. @param {[number, number][]} values */
function numbers(values) {
  const view = new DataView(new ArrayBuffer(values.reduce((all, [size]) => all + size, 0)));
  let place = 0;
  for (const [size, value] of values) {
    if (size === 4) view.setUint32(place, value, true);
    else view.setUint16(place, value, true);
    place += size;
  }
  return view;
}

const short = (...values) => values.map((value) => [2, value]);
const long = (...values) => values.map((value) => [4, value]);

/** An archive of files as they are (PKWARE's APPNOTE.TXT 6.3.10). @param {File[]} files */
async function archive(files) {
  const body = [];
  const list = [];
  let place = 0;
  for (const file of files) {
    const name = new TextEncoder().encode(file.name);
    const { size } = file;
    const sum = sumOf(new Uint8Array(await file.arrayBuffer()));
    // The version to unpack it, names in UTF-8, no compression; 1 January 1980.
    const facts = [...short(20, 0x0800, 0, 0, 33), ...long(sum, size, size), ...short(name.length, 0)];
    body.push(numbers([...long(0x04034b50), ...facts]), name, file);
    const rest = [...short(0, 0, 0), ...long(0, place)];
    list.push(numbers([...long(0x02014b50), ...short(20), ...facts, ...rest]), name);
    place += 30 + name.length + size;
  }
  const length = list.reduce((all, part) => all + part.byteLength, 0);
  const counts = short(0, 0, files.length, files.length);
  return [...body, ...list, numbers([...long(0x06054b50), ...counts, ...long(length, place), ...short(0)])];
}

/**
 * Joins each `.shp` with the files that belong to it.
 * @param {File[]} files
 * @returns {Promise<{ files: File[], problems: string[] }>} all that remains to be taken
 */
export async function joinShapefiles(files) {
  const main = files.filter((file) => endingOf(file) === 'shp');
  const stems = new Set(main.map(stemOf));
  const isPart = (file) =>
    parts.has(endingOf(file)) || (others.has(endingOf(file)) && stems.has(stemOf(file)));
  const joined = main.map(async (shape) => {
    const own = files.filter((file) => parts.has(endingOf(file)) && stemOf(file) === stemOf(shape));
    return new File(await archive(own), shape.name, { type: 'application/zip' });
  });
  const lost = files.filter((file) => isPart(file) && !stems.has(stemOf(file))).map(({ name }) => name);
  const problem = `${lost.join(', ')}: select the .shp file of the same name, too.`;
  return {
    files: [...files.filter((file) => !isPart(file)), ...(await Promise.all(joined))],
    problems: lost.length ? [problem] : [],
  };
}
