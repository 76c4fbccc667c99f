// The output of a service or a task, in the order of its times, followed and searched. Each line of the stream is a JSON
// object: a line of output, or a warning.
import { ansiText } from "./ansi.js";
import { Fragment, Link, Quiet, RETRY_MS, Trouble, counted, h, memo, setQuery, useEffect, useLayoutEffect, useRef, useState, withNodeNames, withQuery } from "./base.js";
import { exactText, inZone, now, shownTime } from "./moments.js";
import { useStreamTurn } from "./tabs.js";

const LINES_MAX = 2000;
const SHOW_EVERY_MS = 150;
const TASK_COLOURS = 6;

async function readObjects(response, take) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ""; ;) {
    const { done, value } = await reader.read();
    if (done) return;
    const lines = (rest + value).split("\n");
    rest = lines.pop();
    for (const line of lines) take(JSON.parse(line));
  }
}

const NOTHING = { lines: [], warnings: [] };

// Reads `path`, unless it is to wait. A search that is followed has two parts, because only the end of a stream shows
// that all earlier lines were searched. -> {lines, warnings, error, hasEnded, isSearched}
export function useOutput(path, { waits, follows, searches } = {}) {
  const [state, set] = useState(NOTHING);
  const [round, setRound] = useState(0);
  useEffect(() => set(NOTHING), [path]);
  useEffect(() => {
    if (waits) return undefined;
    const abort = new AbortController();
    let lines = [], warnings = [], timer = 0, count = 0, isSearched = false;
    const show = (end) => {
      clearTimeout(timer);
      timer = 0;
      lines = lines.sort((a, b) => a.us - b.us).slice(-LINES_MAX);
      if (!abort.signal.aborted) set({ lines: [...lines], warnings, isSearched, ...end });
    };
    const take = (object) => {
      if (object.warning) warnings = [...new Set([...warnings, object.warning])].slice(-10); else lines.push({ ...object, key: count += 1 });
      timer ||= setTimeout(show, SHOW_EVERY_MS);
    };
    const read = async (more) => {
      const response = await fetch(path + more, { signal: abort.signal });
      if (!response.ok) throw new Error((await response.json()).message);
      timer ||= setTimeout(show, SHOW_EVERY_MS);
      await readObjects(response, take);
      isSearched = true;
    };
    const began = new Date(now()).toISOString();
    const reading = follows && searches ? read("&until=" + began).then(() => read("&follow=1&since=" + began)) : read(follows ? "&follow=1" : "");
    reading.then(() => show({ hasEnded: true }), (why) => {
      if (abort.signal.aborted) return;
      clearTimeout(timer);
      const isLost = why instanceof TypeError;
      set((old) => ({ ...old, error: isLost ? "The connection to the manager was lost. Trying again …" : why.message, hasEnded: true }));
      if (isLost) timer = setTimeout(() => setRound(round + 1), RETRY_MS);
    });
    return () => { abort.abort(); clearTimeout(timer); };
  }, [path, round, waits, follows]);
  return state;
}

function colourOf(task) { return [...task].reduce((sum, letter) => sum + letter.charCodeAt(0), 0) % TASK_COLOURS; }

const Line = memo(({ line, sought }) => h("div", { className: line.stderr ? "stderr" : undefined },
  line.us && h("time", null, exactText(line.us / 1000), " "),
  line.name && h(Link, { to: "why", id: "task/" + line.task, tabIndex: -1, className: "task" + colourOf(line.task),
    title: `Task ${line.task}` + (line.node ? ` on ${line.node}` : "") }, line.name), line.name && " ",
  h("span", null, ansiText(line.text.replace(/[\r\n]+$/, "").replaceAll("\r", "\n"), sought))));

// It stays at its end as lines arrive, unless the reader has scrolled up.
export function Lines({ lines, sought, empty }) {
  const box = useRef(null), isAtEnd = useRef(true);
  useLayoutEffect(() => { if (isAtEnd.current) box.current.scrollTop = box.current.scrollHeight; }, [lines]);
  const scrolled = ({ target }) => { isAtEnd.current = target.scrollHeight - target.scrollTop - target.clientHeight < 30; };
  return h("div", { className: "output", ref: box, tabIndex: 0, role: "region", "aria-label": "Output", onScroll: scrolled },
    lines.length ? lines.map((line) => h(Line, { key: line.key, line, sought })) : empty);
}

export function Warnings({ of }) {
  return of.length > 0 && h("div", { className: "warning" }, of.map((text) => h("p", { key: text }, withNodeNames(inZone(text)))));
}

function emptyText(sought, isSearched, warnings) {
  if (!sought) return isSearched ? "No output." : "No output so far.";
  if (!isSearched) return "Searching …";
  return warnings.length ? "No line that could be read has this text." : "No line has this text.";
}

export function Output({ service, cluster, at, query }) {
  const sought = query.get("filter") || "", task = query.get("task"), onlyErrors = query.get("stderr");
  const wait = useRef(0);
  useEffect(() => () => clearTimeout(wait.current), []);
  const tail = task ? LINES_MAX : Math.max(10, Math.min(500, Math.floor(LINES_MAX / Math.max(1, service.desired))));
  const [firstTail] = useState(tail);  // scaling does not restart the stream
  const waits = !useStreamTurn(!at) && !at;
  const { lines, warnings, error, hasEnded, isSearched } = useOutput(withQuery("output/service/" + service.id, {
    task, tail: task ? tail : firstTail, search: sought, stderr: onlyErrors, until: at && new Date(shownTime(at, cluster)).toISOString(),
  }), { waits, follows: !at, searches: Boolean(sought) });
  const field = useRef(null);
  useEffect(() => { if (document.activeElement !== field.current || !wait.current) field.current.value = sought; }, [sought]);
  const search = ({ target }) => {
    clearTimeout(wait.current);
    wait.current = setTimeout(() => { wait.current = 0; setQuery({ filter: target.value }); }, 300);
  };
  return h(Fragment, null,
    h("div", { className: "bar" },
      h("input", { type: "search", id: "search", ref: field, defaultValue: sought, placeholder: "Search the output", "aria-label": "Search the output", onChange: search }),
      h("label", null, h("input", { type: "checkbox", checked: Boolean(onlyErrors), onChange: () => setQuery({ stderr: onlyErrors ? "" : "1" }) }), " only stderr"),
      task && h("button", { onClick: () => setQuery({ task: "" }), title: "Show all tasks" }, `only ${lines[0]?.name || "one task"} ×`),
      h("span", { className: "quiet" }, (lines.length === LINES_MAX ? "the last " : "") + counted(lines.length, "line"),
        at ? " until that moment" : waits ? "; waiting, as three windows follow output at most" : hasEnded ? "; the stream has ended" : ", following")),
    h(Trouble, { error }), h(Warnings, { of: warnings }),
    h(Lines, { lines, sought, empty: error || waits ? "" : emptyText(sought, isSearched, warnings) }),
    h(Quiet, null, sought ? `At most the last ${LINES_MAX} matching lines. All of them: ` : `At most the last ${task ? tail : firstTail} lines of each task. All of them: `,
      h("code", null, `skein service logs ${task || service.name}`)));
}
