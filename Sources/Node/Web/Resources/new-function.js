// @ts-check
// The Python function of the form, as the fields of a request.
import { inquire } from './inquiry.js';

/**
 * Returns the fields that run the last function of some code, or none for an empty text.
 * @param {string} code
 * @throws {Error} if the code defines no function
 */
export function functionOf(code) {
  if (!code.trim()) return {};
  const name = [...code.matchAll(/^def +(\w+)/gm)].pop()?.[1];
  if (!name) throw new Error('Define a Python function, as in “def peak(ds):”, or remove the code.');
  const bytes = Array.from(new TextEncoder().encode(code), (byte) => String.fromCharCode(byte));
  return { function: `methods.py:${name}`, function_code: `data:;base64,${btoa(bytes.join(''))}` };
}

/**
 * Has the node test a request's function, which tells the job its outputs.
 * @param {Record<string, any>} inputs
 * @param {(wait: string) => void} waits
 */
export async function withProbe(inputs, waits) {
  if (!inputs.function) return inputs;
  const probe = await inquire('/processes/mosaic/probe', { inputs }, waits);
  return { ...inputs, function_probe: probe };
}
