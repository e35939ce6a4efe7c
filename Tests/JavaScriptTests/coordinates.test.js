// @ts-check
// Tests the reading and writing of coordinates.
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { placeIn, written } from '../../Sources/Node/Web/Resources/coordinates.js';
import { boxIn, degrees } from '../../Sources/Node/Web/Resources/new-area.js';

const graz = '47.0700° N, 15.4400° E';

/** @param {string} text */
function rewritten(text) {
  const found = placeIn(text);
  return found && written(found);
}

test('coordinates are read as people write them', () => {
  const texts = ['47.07, 15.44', '47,07 15,44', '47,07, 15,44', '(47.07; 15.44)', '47°04′12″N, 15°26′24″E'];
  for (const text of texts) equal(rewritten(text), graz, text);
  equal(rewritten("47°04'N 15°26'E"), '47.0667° N, 15.4333° E');
  equal(rewritten('47,15'), '47.0000° N, 15.0000° E');
});

test('letters say which angle is the latitude', () => {
  for (const text of ['15.44E 47.07N', 'N47.07 E15.44', '47.07N15.44E']) equal(rewritten(text), graz, text);
});

test('signs and letters give the hemisphere', () => {
  equal(rewritten('−33.9, 151.2'), '33.9000° S, 151.2000° E');
  deepEqual(placeIn('33.9s 70.6w'), { latitude: -33.9, longitude: -70.6 });
  deepEqual(placeIn("-0°30', 10°"), { latitude: -0.5, longitude: 10 });
});

test('coordinates are found in links to maps', () => {
  const links = [
    'https://www.openstreetmap.org/#map=12/47.0700/15.4400',
    'https://www.openstreetmap.org/?mlat=47.07&mlon=15.44#map=5/1/2',
    'https://www.google.com/maps/@47.07,15.44,12z',
    'https://www.google.com/maps/place/x/@1,2,3z/data=!3d47.07!4d15.44',
    'https://maps.apple.com/?ll=47.07%2C15.44',
    'https://www.bing.com/maps?cp=47.07~15.44',
    'geo:47.07,15.44',
  ];
  for (const link of links) equal(rewritten(link), graz, link);
});

test('a link may contain escapes that are not UTF-8', () => {
  equal(rewritten('https://www.google.com/maps/place/M%FChle+100%/@47.07,15.44,12z'), graz);
});

test('other text is not taken for coordinates', () => {
  const texts = ['95, 15', '47, 181', '15.44E 47.07E', '47.07', 'Main Street 5', '', 'https://example.org'];
  for (const text of texts) equal(placeIn(text), null, text);
});

test('a side of a box takes only the letters of its axis', () => {
  deepEqual(['-123.6', '−123,6', '123.6° W', '123.6e'].map((text) => degrees(text, 'west')), [
    -123.6, -123.6, -123.6, 123.6,
  ]);
  equal(degrees('48 S', 'north'), -48);
  for (const text of ['48 W', '', 'north', '1 2']) equal(degrees(text, 'north'), NaN, text);
});

test('four numbers on the globe are a box, which may cross 180°', () => {
  deepEqual(boxIn('bbox=[14.9, 46.7, 15.4, 47.1]'), { west: 14.9, south: 46.7, east: 15.4, north: 47.1 });
  deepEqual(boxIn('179 −17 -179 -16'), { west: 179, south: -17, east: -179, north: -16 });
  for (const text of ['1 2 3', '1 2 3 4 5', '0 50 1 40', '0 0 1 91', 'none']) equal(boxIn(text), null, text);
});
