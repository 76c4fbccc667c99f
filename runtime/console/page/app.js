// The console's frame: the menu, the moment shown, and the state of the cluster, which all pages use.
import { Fragment, Link, Trouble, address, atQuery, h, load, readAddress, useEffect, useState, withKnown } from "./base.js";
import { Events } from "./events.js";
import { Compare } from "./compare.js";
import { LIST_PAGES } from "./lists.js";
import { Node, Nodes } from "./nodes.js";
import { Overview } from "./overview.js";
import { Service, Services } from "./services.js";
import { TimeBar } from "./time.js";
import { Why } from "./why.js";

const PAGES = [
  ["", "Overview", Overview], ["services", "Services", Services], ["nodes", "Nodes", Nodes],
  ...LIST_PAGES,
  ["events", "Events", Events], ["compare", "Compare", Compare],
];
const DETAILS = { service: Service, node: Node, why: Why };
// The command that prints what a page shows.
const COMMANDS = {
  "": "node ls", services: "service ls", nodes: "node ls", events: "log tail",
  service: "service ps", node: "node ps",
  ...Object.fromEntries(LIST_PAGES.map(([page, , , command]) => [page, command])),
};

function useAddress() {
  const [now, set] = useState(readAddress);
  useEffect(() => {
    const changed = () => set(readAddress());
    addEventListener("hashchange", changed);
    return () => removeEventListener("hashchange", changed);
  }, []);
  return now;
}

// [service, node, state, slot] of each task: the data has these numbers one after the other.
function rowsOf(numbers) {
  const rows = [];
  for (let i = 0; i < numbers.length; i += 4) rows.push(numbers.slice(i, i + 4));
  return rows;
}

// The cluster as of `at`; without it, as it is, again after each change.
function useCluster(at) {
  const [state, set] = useState({});
  useEffect(() => {
    const abort = new AbortController();
    const { signal } = abort;
    const pause = (ms) => new Promise((done) => { setTimeout(done, ms); });
    const follow = async () => {
      while (!signal.aborted) {
        try {
          const began = performance.now();
          const cluster = await load("data/cluster" + atQuery(at), signal);
          const took = performance.now() - began;
          if (signal.aborted) return;
          set((old) => ({ at, cluster: { ...cluster, tasks: rowsOf(cluster.tasks),
            services: withKnown(old.cluster?.services, cluster.services),
            nodes: withKnown(old.cluster?.nodes, cluster.nodes) } }));
          if (at) return;
          await pause(4 * took);  // so that a large cluster that changes all the time does not keep the manager busy
          while (!(await load("data/changes?after=" + cluster.index, signal)).changed);
          await pause(200);  // changes come in groups
        } catch (error) {
          if (signal.aborted) return;
          set((old) => ({ ...old, error: error.message }));
          if (at) return;
          await pause(1000);
        }
      }
    };
    follow();
    return () => abort.abort();
  }, [at]);
  return state;
}

function useKeys() {
  useEffect(() => {
    const typed = (event) => {
      if (event.target.matches("input, select") || event.ctrlKey || event.metaKey || event.altKey) return;
      if (event.key === "/") {
        const search = document.getElementById("search");
        if (search) { event.preventDefault(); search.focus(); }
      }
      const page = PAGES[Number(event.key) - 1];
      if (page) location.hash = address(page[0], "", new URLSearchParams({ at: readAddress().query.get("at") || "" }));
    };
    addEventListener("keydown", typed);
    return () => removeEventListener("keydown", typed);
  }, []);
}

function Menu({ page }) {
  const current = { service: "services", node: "nodes" }[page] || page;
  return h("nav", { "aria-label": "Pages" }, h("b", null, "Skein"), PAGES.map(([name, title]) =>
    h(Link, { key: name, to: name, "aria-current": name === current ? "page" : undefined }, title)));
}

function Footer({ cluster, at, now }) {
  const command = COMMANDS[now.page];
  return h("footer", null,
    command && h(Fragment, null, "The same in a terminal: ", h("code", null,
      ["skein", command, at && now.page !== "events" && "--at " + cluster.index, now.id].filter((part) => part).join(" ")), ". "),
    "Keys: 1 to 8 open a page, / moves to the search field.");
}

function App() {
  const now = useAddress();
  const at = now.query.get("at");
  const { cluster, error } = useCluster(at);
  useKeys();
  useEffect(() => { document.body.classList.toggle("past", Boolean(at)); }, [at]);
  const Page = DETAILS[now.page] || (PAGES.find(([name]) => name === now.page) || PAGES[0])[2];
  return h(Fragment, null,
    h("header", null, h(Menu, { page: now.page }), cluster && h(TimeBar, { at, cluster })),
    h("main", null,
      h(Trouble, { error }),
      cluster ? h(Page, { key: now.page + "/" + now.id, cluster, at, id: now.id, query: now.query }) :
        !error && h("p", { className: "quiet" }, "Loading the cluster …")),
    cluster && h(Footer, { cluster, at, now }));
}

ReactDOM.createRoot(document.getElementById("app")).render(h(App));
