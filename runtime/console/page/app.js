// The console's frame: the menu, the moment shown, and the state and problems of the cluster, which all pages use.
import { Fragment, FrameError, Link, Quiet, Trouble, address, h, readAddress, setQuery, shellWord, useData, useEffect, useMemo, useRef, useState, useTick, withQuery } from "./base.js";
import { useCluster } from "./cluster.js";
import { setZone, zone } from "./moments.js";
import * as overview from "./overview.js";
import { TimeBar } from "./time.js";

// The address, the title in the menu, the file and its component, and the command that prints the same. A file is loaded
// when its page is first opened.
const MENU = [
  ["", "Overview", "overview", "Overview", "status"],
  ["services", "Services", "services", "Services", "service ls"],
  ["nodes", "Nodes", "nodes", "Nodes", "node ls"],
  ["stacks", "Stacks", "stacks", "Stacks", "stack ls"],
  ["routes", "Routes", "routes", "Routes", "route ls"],
  ["volumes", "Volumes", "volumes", "Volumes", "volume ls"],
  ["containers", "Containers", "containers", "Containers"],
  ["events", "Events", "events", "Events"],
  ["compare", "Compare", "compare", "Compare"],
  ["networks", "Networks", "lists", "Networks", "network ls"],
  ["images", "Images", "lists", "Images", "service ls"],
  ["files", "Secrets and configs", "lists", "Files", "secret ls"],
];
const DETAILS = [
  ["service", "", "service", "Service", "service ps"], ["node", "", "nodes", "Node", "node ps"],
  ["stack", "", "stacks", "Stack", "stack services"], ["volume", "", "volumes", "Volume", "volume inspect"],
  ["certificates", "", "routes", "Routes", "certificate ls"], ["why", "", "why", "Why"], ["plan", "", "plan", "Plan"],
];
const PARENTS = new Map([["service", "services"], ["node", "nodes"], ["stack", "stacks"], ["volume", "volumes"], ["certificates", "routes"]]);
const STATUS_EVERY_S = 5;  // young problems are not in the log, so no record announces them

const files = new Map([["overview", overview]]);

function usePage(name) {
  const [, , file, component, command] = [...MENU, ...DETAILS].find(([each]) => each === name) || MENU[0];
  const [failed, setFailed] = useState(null);
  useEffect(() => {
    if (files.has(file)) return;
    import(`./${file}.js`).then((loaded) => { files.set(file, loaded); setFailed({}); }, (error) => {
      setFailed({ file });
      // A browser does not fetch a module again that has failed once.
      if (error instanceof TypeError) setTimeout(() => fetch(`${file}.js`).then((answer) => answer.ok && location.reload(), () => {}), 1000);
    });
  }, [file]);
  return { Page: files.get(file)?.[component], command, error: failed?.file === file && "This page could not be loaded. Reload it." };
}

function useAddress() {
  const [now, set] = useState(readAddress);
  useEffect(() => {
    const changed = () => set(readAddress());
    addEventListener("hashchange", changed);
    return () => removeEventListener("hashchange", changed);
  }, []);
  return now;
}

// -> {problems, note, error}; `problems` is undefined until those of that moment are known. With an error, they are the last known.
function useStatus(at, index) {
  const path = withQuery("data/status", { at });
  const asked = useRef(0);
  asked.current ||= index;  // the first answer is as new as the first state
  const found = useData(path, `${useTick(at ? 0 : STATUS_EVERY_S)} ${at || index === asked.current ? undefined : index}`);
  return useMemo(() => (found.path === path ? { ...found.data, error: found.error } : {}), [found, path]);
}

// For a page without a search of its own.
function searchServices() {
  location.hash = address("services", "", { at: readAddress().query.get("at") });
  const added = new MutationObserver(() => {
    const field = document.getElementById("search");
    if (field) { added.disconnect(); setTimeout(() => field.focus()); }
  });
  added.observe(document.body, { childList: true, subtree: true });
}

function useKeys() {
  useEffect(() => {
    const typed = (event) => {
      if (event.key === "Escape") event.target.blur();
      if (event.target.matches("input:not([type=range]), select") || event.ctrlKey || event.metaKey || event.altKey) return;
      const field = document.getElementById({ "/": "search", t: "moment" }[event.key]);
      if (field) { event.preventDefault(); field.focus(); }
      if (!field && event.key === "/") { event.preventDefault(); searchServices(); }
      if (event.key === "n") setQuery({ at: "" });
      const page = MENU[Number(event.key) - 1];
      if (page) location.hash = address(page[0], "", { at: readAddress().query.get("at") });
    };
    addEventListener("keydown", typed);
    return () => removeEventListener("keydown", typed);
  }, []);
}

function Menu({ page, problems }) {
  const [open, setOpen] = useState(false);
  const current = PARENTS.get(page) || page;
  return h("nav", { "aria-label": "Pages", className: open ? "open" : undefined },
    h("div", null, h(Link, { to: "", className: "name" }, "Skein"),
      h("button", { "aria-expanded": open, onClick: () => setOpen(!open) }, "Menu")),
    MENU.map(([name, title]) => h(Link, {
      key: name, to: name, "aria-current": name === current ? "page" : undefined, onClick: () => setOpen(false),
      "data-count": name === "" && problems ? problems : undefined,
    }, title)));
}

function Footer({ command, cluster, at, now }) {
  const name = now.id && ([...cluster.services, ...cluster.nodes, ...cluster.volumes].find((each) => each.id === now.id)?.name ?? now.id);
  return h("footer", null,
    command && ["tasks", null].includes(now.query.get("tab")) && h(Fragment, null, "The same in a terminal: ", h("code", null,
      ["skein", command, at && "--at " + cluster.index, name && shellWord(name)].filter((part) => part).join(" ")), ". "),
    h("span", { className: "keys" }, "Keys: 1 to 9 open a page, / searches, t takes a time, n returns to now, Escape leaves a field."));
}

function App() {
  const now = useAddress();
  const wanted = now.query.get("at");
  const { cluster, at, first, error } = useCluster(wanted);
  const status = useStatus(cluster ? at : wanted, cluster?.index);
  const { Page, command, error: pageError } = usePage(now.page);
  const [shownZone, showZone] = useState(zone);
  const main = useRef(null), place = now.page + "/" + now.id, lastPlace = useRef(place);
  const problems = status.problems?.length;
  const lacksLeader = status.problems?.some((problem) => problem.code === "no-leader");
  useKeys();
  useEffect(() => { document.title = problems ? `(${problems}) Skein` : "Skein"; }, [problems]);
  useEffect(() => {
    if (lastPlace.current === place) return;
    lastPlace.current = place;
    scrollTo(0, 0);
    main.current.focus({ preventScroll: true });
  }, [place]);
  return h(Fragment, null,
    h("button", { className: "skip", onClick: () => main.current.focus() }, "Skip to the content"),
    h(Menu, { page: now.page, problems }),
    h("header", { className: wanted ? "past" : undefined }, first > 0 ?
      h(TimeBar, { at: wanted, cluster: /^\d+$/.test(wanted) || at === wanted ? cluster : undefined, first, page: now,
        onZone: (name) => { setZone(name); showZone(name); } }) :
      wanted && error && h("p", { className: "then" }, h("button", { onClick: () => setQuery({ at: "" }) }, "Back to now"))),
    h("main", { ref: main, tabIndex: -1, "aria-busy": Boolean(cluster) && at !== wanted },
      h(Trouble, { error: error || pageError || (lacksLeader && "The cluster has no leader. This page may be out of date.") }),
      cluster && Page ? h(FrameError.Provider, { value: error },
        h(Page, { key: place + shownZone, cluster, status, at, id: now.id, query: now.query })) :
        !error && !pageError && h(Quiet, null, "Loading …")),
    cluster && h(Footer, { command, cluster, at, now }));
}

ReactDOM.createRoot(document.getElementById("app")).render(h(App));
