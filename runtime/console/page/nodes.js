// The list of nodes; and one node with its problems, charts, tasks, paths and standalone containers.
import { Facts, Fragment, Joined, Link, Quiet, State, Title, bytesText, h, useData, useMemo, useTick, useUsage } from "./base.js";
import { Charts } from "./charts.js";
import { NodeContainers } from "./containers.js";
import { Problems } from "./problems.js";
import { USAGE_COLUMNS } from "./services.js";
import { List, Table } from "./table.js";
import { Tasks } from "./tasks.js";

function labelText(node) { return Object.entries(node.labels || {}).map(([key, value]) => `${key}=${value}`).join(", "); }

const COLUMNS = [
  { name: "Name", of: (row) => row.name, show: (row) => h(Link, { to: "node", id: row.id }, row.name) },
  { name: "State", of: (row) => row.state, show: (row) => h(State, { value: row.state }), narrow: true },
  { name: "Role", of: (row) => row.role, narrow: true },
  { name: "Availability", of: (row) => row.availability },
  { name: "Tasks", of: (row) => row.tasks, number: true },
  ...USAGE_COLUMNS,
  { name: "Address", of: (row) => row.address },
  { name: "Version", of: (row) => row.version },
  { name: "Labels", of: labelText, optional: true },
  { name: "Message", of: (row) => row.message || "", optional: true },
];

const PATH_COLUMNS = [
  { name: "To", of: (row) => row.to },
  { name: "Path", of: (row) => row.path, narrow: true },
  { name: "By", of: (row) => row.by },
  { name: "Round trip", of: (row) => row.roundTrip, number: true },
  { name: "MTU", of: (row) => row.mtu, number: true },
  { name: "Traffic", of: (row) => row.traffic },
];

function Paths({ node }) {
  const { data } = useData("data/paths", useTick(5));
  const rows = (data?.paths || []).filter((path) => path.node === node.id).map((path, id) => ({ ...path, id }));
  return h(Fragment, null, h("h2", null, "Paths to other nodes"), data?.note && h(Quiet, null, data.note),
    rows.length > 0 && h(Table, { columns: PATH_COLUMNS, rows }));
}

export function Nodes({ cluster, at, query }) {
  const { used } = useUsage(at);
  const rows = useMemo(() => {
    const nodes = cluster.nodes.map((node) => ({ ...node, tasks: 0, role: node.id === cluster.leader ? "leader" : node.role,
      cpu: used.get(node.id)?.cpu ?? -1, memory: used.get(node.id)?.memory ?? -1 }));
    for (const [, node] of cluster.tasks) if (node >= 0) nodes[node].tasks += 1;
    return nodes;
  }, [cluster, used]);
  return h(List, { title: "Nodes", label: "Name, state, address or label", query, columns: COLUMNS, rows, empty: "There are no nodes." });
}

export function Node({ cluster, status, at, id }) {
  const node = cluster.nodes.find((each) => each.id === id || each.name === id);
  if (!node) return h(Quiet, null, "There is no such node at this moment.");
  return h(Fragment, null, h(Title, { kind: "Node" }, node.name),
    h(Problems, { problems: status.problems?.filter((problem) => problem.id === node.id), cluster, at }),
    h("div", { className: "summary" },
      h(Facts, { of: {
        State: h(Joined, { by: " · ", of: [h(State, { value: node.state }), h(Link, { to: "why", id: "node/" + node.id }, "Events that led to this state")] }),
        Message: node.message, Role: node.id === cluster.leader ? "manager, leader" : node.role, Availability: node.availability,
        Address: node.address, Machine: `${node.cpus} CPUs, ${bytesText(node.memory)}`, Version: node.version, Labels: labelText(node),
      } }),
      h(Charts, { node: node.id, cluster, at })),
    h("h2", null, "Tasks"), h(Tasks, { node: node.id, cluster, at }),
    !at && cluster.nodes.length > 1 && h(Paths, { node }),
    !at && h(Fragment, null, h("h2", null, "Standalone containers"), h(NodeContainers, { node })));
}
