// @ts-check
// Tests the form's request as a command and as Python.
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { command, python } from '../../Sources/Node/Web/Resources/new-copy.js';

const ndvi = { scenes: ['/data/a'], indices: ['ndvi'] };
const program = 'arbutus submit --node http://node.example/portal';

/**
 * Returns the lines of the command for NDVI that these options add.
 * @param {object} options
 */
const flags = (options) => command({ ...ndvi, ...options }).split(' \\\n  ').slice(3);

test('a command has one line for each scene and option', () => {
  const request = { scenes: ['/data/a', "/data/it's here"], indices: ['ndvi', 'nbr'], mask_buffer: 20 };
  const lines = ['/data/a', "'/data/it'\\''s here'", '--index ndvi,nbr', '--mask-buffer 20'];
  equal(command(request), [program, ...lines].join(' \\\n  '));
});

test('switches have no value, and the default compositing method is left out', () => {
  deepEqual(flags({ png: false, overlay: true, select: 'first' }), ['--no-png', '--overlay']);
  deepEqual(flags({ step: 'year', select: 'first' }), ['--step year', '--select first']);
  deepEqual(flags({ select: 'max:ndvi' }), ['--select max:ndvi']);
});

test('each formula gets its own option', () => {
  const expressions = [{ name: 'a', formula: 'half * 2' }, { name: 'b', formula: 'red' }];
  deepEqual(flags({ expressions, lets: [{ name: 'half', formula: 'nir/2' }] }), [
    '--let half=nir/2',
    "--expression 'a=half * 2'",
    '--expression b=red',
  ]);
});

test('a search and a mapping become options', () => {
  const search = { stac: 'lab', collections: ['a', 'b'], max_cloud: 20 };
  deepEqual(flags({ search, bands: { red: 1, nir: 2 } }), [
    '--stac lab',
    '--max-cloud 20',
    '--collection a,b',
    '--bands red=1,nir=2',
  ]);
});

test('text that starts with a dash is joined to its option', () => {
  deepEqual(flags({ bbox: [-1.5, -2, 3, 4], title: '-draft' }), ['--bbox -1.5,-2,3,4', '--title=-draft']);
});

test('an option that is null is left out of a command', () => {
  deepEqual(flags({ title: null, png: false }), ['--no-png']);
});

test('long polygons and embedded models are replaced with files', () => {
  const clip = JSON.stringify({ type: 'Polygon', padding: 'x'.repeat(4000) });
  const models = { crop: 'data:;base64,AAAA', soil: '/data/soil.onnx' };
  const text = command({ ...ndvi, clip, models });
  match(text, /^# First download crop\.onnx .*\n# First save the value of "clip" .* as clip\.geojson\.\n/);
  deepEqual(flags({ clip, models }), [
    '--model crop=crop.onnx',
    '--model soil=/data/soil.onnx',
    '--clip clip.geojson',
  ]);
  deepEqual(flags({ clip: '{}' }), ["--clip '{}'"]);
});

test('chosen scenes are passed as JSON, because a search would find others', () => {
  const request = { indices: ['ndvi'], search: { stac: 'lab' }, found: [{ id: 'a' }] };
  equal(command(request, true), `${program} --request - <<'END'\n${JSON.stringify(request)}\nEND`);
  match(python(request, true), /found=\[\{"id": "a"\}\]/);
  ok(!python(request, false).includes('found'));
});

test('Python gets its own literals and the address of the portal', () => {
  const lines = [
    'import arbutus_eo as ab',
    '',
    'job = ab.Client("http://node.example/portal").submit(',
    '    ["/data/a"],',
    '    index=["ndvi"],',
    '    png=False,',
    '    title=None,',
    '    bands={"red": 1},',
    ')',
  ];
  equal(python({ ...ndvi, png: false, title: null, bands: { red: 1 } }), lines.join('\n'));
});
