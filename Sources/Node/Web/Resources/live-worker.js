// A shared worker: one stream of events for all tabs of a browser.
import { LiveHub } from './live-hub.js';

const hub = new LiveHub();

addEventListener('connect', ({ ports: [port] }) => {
  port.onmessage = ({ data }) => {
    if (data.leave) hub.leave(port);
    else if (data.watch) hub.watch(port, data.key, data.watch);
    else hub.forget(port, data.key);
  };
  hub.join(port);
});
