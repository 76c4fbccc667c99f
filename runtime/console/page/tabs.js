// What the tabs of one browser share. It has six connections to a server, so at most four are held open: one that waits
// for changes, and three for output.
import { load, useEffect, useState } from "./base.js";

const STREAMS = ["first", "second", "third"];

// Browsers have no locks on a page that comes by plain HTTP from another machine.
function holding(name, signal, work) { return navigator.locks ? navigator.locks.request(name, { signal }, work) : Promise.resolve().then(work); }

// Returns when the log has records after `index`. One tab asks at a time; one that knows a later record tells the others.
export async function changeAfter(index, signal) {
  const others = new BroadcastChannel("changes"), told = new AbortController();
  const either = AbortSignal.any([signal, told.signal]);
  others.onmessage = ({ data }) => {
    if (data > index) told.abort(); else if (data < index) others.postMessage(index);
  };
  others.postMessage(index);
  try {
    await holding("changes", either, async () => { while (!(await load("data/changes?after=" + index, either)).changed); });
  } catch (error) {
    if (!told.signal.aborted) throw error;
  } finally {
    others.close();
  }
}

function useIsVisible() {
  const [isVisible, set] = useState(!document.hidden);
  useEffect(() => {
    const changed = () => set(!document.hidden);
    document.addEventListener("visibilitychange", changed);
    return () => document.removeEventListener("visibilitychange", changed);
  }, []);
  return isVisible;
}

// Whether this tab may hold a stream open. A hidden tab gives up its turn.
export function useStreamTurn(isWanted) {
  const [hasTurn, set] = useState(false);
  const waits = useIsVisible() && isWanted;
  useEffect(() => {
    if (!waits) return undefined;
    const waiting = new AbortController();
    let release = () => {};
    const take = () => waiting.signal.aborted || new Promise((done) => { release = done; waiting.abort(); set(true); });
    for (const name of STREAMS) holding(name, waiting.signal, take).catch(() => {});
    return () => { waiting.abort(); release(); set(false); };
  }, [waits]);
  return hasTurn;
}
