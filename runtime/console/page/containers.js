// Standalone containers, those of `docker run`. They are not in the log, so each node is asked for its own.
import { Fragment, Link, Quiet, State, h, imageName, load, useEffect, useState } from "./base.js";
import { timeText } from "./moments.js";
import { List, Table } from "./table.js";

const ASKED_AT_ONCE = 3;  // a browser has six connections to one server
const NODES_NAMED = 5;

const COLUMNS = [
  { name: "Name", of: (row) => row.name },
  { name: "Node", of: (row) => row.node.name, show: (row) => h(Link, { to: "node", id: row.node.id }, row.node.name) },
  { name: "State", of: (row) => row.state, narrow: true,
    show: (row) => h(State, { value: row.state, severity: /^Exited \([1-9]|unhealthy/.test(row.status) ? "bad" : undefined }) },
  { name: "Status", of: (row) => row.status },
  { name: "Image", of: (row) => imageName(row.image) },
  { name: "Ports", of: (row) => row.ports.join(", "), optional: true },
  { name: "Volumes", of: (row) => row.volumes.join(", "), optional: true },
  { name: "Networks", of: (row) => row.networks.join(", "), optional: true },
  { name: "Created", of: (row) => row.created, show: (row) => timeText(row.created), narrow: true },
];
const OF_NODE = COLUMNS.filter((column) => column.name !== "Node");

function reasonOf(error, node) { return error.message.replace(`node ${node.name}: `, "").replace(`node ${node.id}`, "it"); }

// -> {rows, silent: [{node, error}], waiting: the number of nodes that have not answered yet}
function useContainers(nodes, round) {
  const [answers, set] = useState([]);
  useEffect(() => {
    const abort = new AbortController();
    const queue = [...nodes];
    const work = async () => {
      while (queue.length && !abort.signal.aborted) {
        const node = queue.shift();
        const answer = node.state === "down" ? { error: "it is down" } :
          await load("data/containers?node=" + node.id, abort.signal).then((rows) => ({ rows }), (why) => ({ error: reasonOf(why, node) }));
        if (!abort.signal.aborted) set((old) => [...old, { node, ...answer }]);
      }
    };
    set([]);
    for (let i = 0; i < ASKED_AT_ONCE; i += 1) work();
    return () => abort.abort();
  }, [nodes.map((node) => node.id + node.state).join(), round]);
  return {
    rows: answers.flatMap(({ node, rows = [] }) => rows.map((row) => ({ ...row, node }))),
    silent: answers.filter((answer) => answer.error), waiting: nodes.length - answers.length,
  };
}

function Silent({ of }) {
  return of.length > 0 && h("div", { className: "warning" },
    of.slice(0, NODES_NAMED).map(({ node, error }) => h("p", { key: node.id }, `The containers of ${node.name} are not known: ${error}`)),
    of.length > NODES_NAMED && h("p", null, `Nor are those of ${of.length - NODES_NAMED} more nodes.`));
}

export function NodeContainers({ node }) {
  const { rows, silent, waiting } = useContainers([node], 0);
  return silent.length ? h(Silent, { of: silent }) : h(Table, { columns: OF_NODE, rows, empty: waiting ? "Asking the node …" : "There are none." });
}

export function Containers({ cluster, at, query }) {
  const [round, setRound] = useState(0);
  const { rows, silent, waiting } = useContainers(at ? [] : cluster.nodes, round);
  if (at) return h(Fragment, null, h("h1", null, "Standalone containers"), h(Quiet, null, "Standalone containers are not in the log, so only the present ones can be shown."));
  return h(List, { title: "Standalone containers", label: "Name, node, state or image", query, columns: COLUMNS, rows,
    empty: waiting ? "" : "No node that has answered has a container of docker run." },
  h(Silent, { of: silent }),
  h(Quiet, null, waiting ? `Asking ${waiting} of ${cluster.nodes.length} nodes … ` : "This list does not update by itself. ",
    h("button", { className: "link", onClick: () => setRound(round + 1) }, "Ask again")));
}
