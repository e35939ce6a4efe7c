// Declares the parts of Node that the tests use, because TypeScript does not come with its types.

declare module 'node:test' {
  interface TestContext {
    mock: {
      timers: { enable(options: { apis: string[] }): void; tick(milliseconds: number): void };
      method(object: object, name: string, replacement: Function): void;
    };
    skip(reason: string): void;
  }
  export function test(name: string, body: (context: TestContext) => unknown): void;
}

declare module 'node:assert/strict' {
  export function equal(actual: unknown, expected: unknown, message?: string): void;
  export function deepEqual(actual: unknown, expected: unknown, message?: string): void;
  export function match(text: string, pattern: RegExp): void;
  export function throws(action: () => unknown, message: RegExp): void;
  export function ok(value: unknown, message?: string): void;
}

declare module 'node:fs' {
  export function existsSync(path: URL): boolean;
  export function readdirSync(path: URL): string[];
  export function readFileSync(path: URL, encoding: 'utf8'): string;
}

declare module 'node:module' {
  type Resolve = (specifier: string, context: { parentURL?: string }) => unknown;
  export function registerHooks(hooks: {
    resolve(specifier: string, context: { parentURL?: string }, next: Resolve): unknown;
  }): void;
}
