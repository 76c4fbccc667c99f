// Common code of all pages: elements, data and the address bar.
export const { createElement: h, Fragment, memo, useEffect, useLayoutEffect, useMemo, useRef, useState } = React;

// ---- data ----

export const RETRY_MS = 2000;

// No answer has come, or none that will hold.
export class Lost extends Error {}

// Browsers break off requests when their machine gets a new address, as it does with each container; so it asks twice.
export async function load(path, signal) {
  const response = await fetch(path, { signal }).catch(() => fetch(path, { signal })).catch((error) => {
    throw signal?.aborted ? error : new Lost("The manager does not answer. This page may be out of date.");
  });
  const answer = await response.json().catch((error) => {
    if (response.ok) throw signal?.aborted ? error : new Lost("The manager's answer was broken off.");
    return { message: response.statusText };
  });
  if (!response.ok) throw new (response.status >= 500 ? Lost : Error)(answer.message);
  return answer;
}

// "data/tasks", {service: "web", at: null} -> "data/tasks?service=web"
export function withQuery(path, values) {
  const text = new URLSearchParams(Object.entries(values).filter(([, value]) => value)).toString();
  return text ? `${path}?${text}` : path;
}

// -> {data, error, path}. The data of the last path stays until that of the new one is there. A change of `again` asks
// again, but only after the answer that is under way, so that a cluster that changes all the time gets answers, too.
// A request that was lost is repeated.
export function useData(path, again) {
  const [state, set] = useState({});
  const asker = useRef(null);
  useEffect(() => {
    if (!path) return undefined;
    const abort = new AbortController();
    let wanted = false, busy = false, retry = 0;
    const failed = (error) => {
      set((old) => ({ data: old.path === path ? old.data : undefined, error: error.message, path }));
      if (error instanceof Lost) retry = setTimeout(() => asker.current?.(), RETRY_MS);
    };
    asker.current = async () => {
      wanted = true;
      if (busy) return;
      for (busy = true; wanted && !abort.signal.aborted;) {
        wanted = false;
        clearTimeout(retry);
        await load(path, abort.signal).then(
          (data) => abort.signal.aborted || set({ data, path }),
          (error) => abort.signal.aborted || failed(error));
      }
      busy = false;
    };
    return () => { abort.abort(); clearTimeout(retry); asker.current = null; };
  }, [path]);
  useEffect(() => { asker.current?.(); }, [path, again]);
  return state;
}

// A number that rises every `seconds` while the page is visible; 0 seconds: never.
export function useTick(seconds) {
  const [tick, set] = useState(0);
  useEffect(() => {
    if (!seconds) return undefined;
    const rise = () => document.hidden || set((old) => old + 1);
    const timer = setInterval(rise, seconds * 1000);
    document.addEventListener("visibilitychange", rise);
    return () => { clearInterval(timer); document.removeEventListener("visibilitychange", rise); };
  }, [seconds]);
  return tick;
}

// False until the first view is on the screen: for requests that would compete with it for the processor.
export function useIsPainted() {
  const [isPainted, set] = useState(false);
  useEffect(() => {
    const frame = requestAnimationFrame(() => setTimeout(() => set(true), 50));
    return () => cancelAnimationFrame(frame);
  }, []);
  return isPainted;
}

// What nodes, or with `services` the services, consume at present. -> {used: Map by id of {cpu, memory}, note}
export function useUsage(at, services) {
  const { data } = useData(useIsPainted() && !at && withQuery("data/usage", { services }), useTick(15));
  return useMemo(() => ({ used: new Map((!at && data ? data.used : []).map((each) => [each.id, each])), note: !at && withNodeNames(data?.note || "") }), [at, data]);
}

export function groupBy(list, keyOf) {
  const groups = new Map();
  for (const each of list) {
    const key = keyOf(each);
    if (groups.has(key)) groups.get(key).push(each); else groups.set(key, [each]);
  }
  return groups;
}

// Texts in the order of their keys have "node2" before "node10".
export function sortKey(text) { return String(text).toLowerCase().replace(/\d+/g, (digits) => digits.padStart(16, "0")); }

export function sortedBy(list, valueOf, down) {
  const keyed = list.map((each) => {
    const value = valueOf(each);
    return [typeof value === "number" ? value : sortKey(value), each];
  });
  keyed.sort(([a], [b]) => (a < b ? -1 : Number(a > b)) * (down ? -1 : 1));
  return keyed.map(([, each]) => each);
}

// ---- the address: #/page/id?at=123&filter=web ----

function decoded(part) {
  try { return decodeURIComponent(part); } catch { return part; }
}

export function readAddress() {
  const [path, query = ""] = location.hash.replace(/^#\/?/, "").split("?");
  const [page = "", ...id] = path.split("/").map(decoded);
  return { page, id: id.join("/"), query: new URLSearchParams(query) };
}

export function address(page, id, query) {
  return withQuery("#/" + [page, id].filter((part) => part).map(encodeURIComponent).join("/"), query);
}

// A link to another page, as of the same moment unless `more` has `at`.
export function Link({ to, id, more, children, ...rest }) {
  return h("a", { href: address(to, id, { at: readAddress().query.get("at"), ...more }), ...rest }, children);
}

// The browser's Back undoes a change of the moment, unless it is `passing`.
export function setQuery(changes, passing) {
  const { page, id, query } = readAddress();
  const isStep = !passing && "at" in changes && changes.at !== (query.get("at") || "");
  history[isStep ? "pushState" : "replaceState"](null, "", address(page, id, { ...Object.fromEntries(query), ...changes }));
  dispatchEvent(new HashChangeEvent("hashchange"));
}

// ---- words ----

// The daemon's messages name a node by its id.
let nodeNames = new Map();
export function setNodes(nodes) { nodeNames = new Map(nodes.map((node) => [node.id, node.name])); }
export function withNodeNames(text) { return text.replace(/\b[0-9a-z]{25}\b/g, (id) => nodeNames.get(id) || id); }

export function shortId(id) { return id.slice(0, 12); }
export function imageName(image) { return image.split("@")[0]; }
export function counted(count, noun) { return `${count} ${noun}${count === 1 ? "" : "s"}`; }
export function coresText(cores) { return `${(100 * cores).toFixed(cores < 0.1 ? 1 : 0)} %`; }

export function rateText(rate) { return `${rate.toFixed(rate < 1 ? 2 : rate < 100 ? 1 : 0)}/s`; }
export function millisecondsText(ms) { return ms < 1 ? "< 1 ms" : `${ms} ms`; }
export function shareText(share) { return share > 0 && share < 0.0005 ? "< 0.1 %" : `${(100 * share).toFixed(1)} %`; }

export function bytesText(bytes) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const number = bytes / 1024 ** power;
  return `${Number(number.toFixed(number < 100 ? 1 : 0))} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

// Names are users' text, and a command is pasted into a shell.
export function shellWord(word) { return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`; }

const GOOD = new Set(["running", "complete", "ready", "active", "completed", "valid", "serving", "current"]);
const BAD = new Set(["failed", "rejected", "orphaned", "down", "disconnected", "given up", "failing", "crashing", "update paused",
  "rollback paused", "error", "expired", "silent", "dead", "unhealthy", "no tasks"]);
const OVER = new Set(["shutdown", "remove", "stopped", "idle", "exited", "created", "unused", "loading", "unknown"]);
export function severityOf(state) {
  if (GOOD.has(state)) return "good";
  if (BAD.has(state)) return "bad";
  return OVER.has(state) ? "" : "waits";
}

// ---- small elements ----

export function State({ value, severity }) { return h("span", { className: "state " + (severity ?? severityOf(value)) }, value); }
export const FrameError = React.createContext();  // the error shown above the page; Trouble omits it
export function Trouble({ error }) {
  const shown = React.useContext(FrameError);
  return error && error !== shown ? h("p", { className: "error", role: "alert" }, error) : null;
}
export function Quiet({ children }) { return h("p", { className: "quiet" }, children); }

export function Joined({ of, by = ", " }) {
  return of.filter((each) => each).map((each, i) => h(Fragment, { key: i }, i > 0 && by, each));
}

// The message of an update names a task by its id.
export function UpdateMessage({ text }) {
  const [, before, task] = /^(.*)task ([0-9a-z]{25})$/.exec(text) || [];
  return task ? h(Fragment, null, before, h(Link, { to: "why", id: "task/" + task }, "this task")) : text;
}

export function Title({ kind, children }) {
  return h("div", { className: "title" }, kind && h("span", { className: "quiet" }, kind), h("h1", null, children));
}

// `of`: an object, or a list of [name, value].
export function Facts({ of }) {
  const given = (Array.isArray(of) ? of : Object.entries(of)).filter(([, value]) => value || value === 0);
  return h("dl", { className: "facts" }, given.map(([name, value], i) =>
    h(Fragment, { key: i }, h("dt", null, name), h("dd", null, value))));
}

export function Command({ words }) {
  const [copied, setCopied] = useState("");
  const text = words.filter((word) => word).map((word) => shellWord(String(word))).join(" ");
  const copy = () => navigator.clipboard.writeText(text).then(() => setCopied(text), () => setCopied(""));
  return h("div", { className: "command" }, h("code", null, text),
    navigator.clipboard && h("button", { onClick: copy }, copied === text ? "Copied" : "Copy"));
}
