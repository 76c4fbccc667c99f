// Tasks of a service or of a node, newest first, with the reason of each end.
import { Fragment, Link, State, Trouble, h, imageName, useData, withQuery } from "./base.js";
import { timeText } from "./moments.js";
import { AS_GIVEN, Table } from "./table.js";

function endText(task) {
  const told = (task.text || "").includes(`(${task.exitCode})`);
  const parts = [task.text, task.exitCode && !told && `exit code ${task.exitCode}`, task.outOfMemory && !task.text?.includes("out of memory") && "out of memory"];
  return parts.filter((part) => part).join(", ");
}

export function taskName(task) { return [task.serviceName || task.service, task.isGlobal ? task.nodeName : String(task.slot)].filter((part) => part).join("."); }

const COLUMNS = [
  { name: "Task", of: taskName, show: (row) => h(Link, { to: "why", id: "task/" + row.id, title: "Why " + row.id }, taskName(row)) },
  { name: "State", of: (row) => row.state, narrow: true,
    show: (row) => h(State, { value: row.state, severity: row.state === "ready" ? "waits" : undefined }) },
  { name: "Since", of: (row) => row.since, show: (row) => timeText(row.since), narrow: true },
  { name: "Node", of: (row) => row.nodeName, show: (row) => row.node && h(Link, { to: "node", id: row.node }, row.nodeName || row.node) },
  { name: "Service", of: (row) => row.serviceName, show: (row) => h(Link, { to: "service", id: row.service }, row.serviceName) },
  { name: "Message", of: endText },
  { name: "Image", of: (row) => imageName(row.image) },
  { name: "Output", of: () => "", show: (row) => row.node && h(Link, {
    to: "service", id: row.service, more: { tab: "output", task: row.id }, "aria-label": "Output of " + taskName(row) }, "Show") },
];
const OF_SERVICE = COLUMNS.filter((column) => column.name !== "Service"), OF_NODE = COLUMNS.filter((column) => column.name !== "Node");

// Of `service` or of `node`, by id.
export function Tasks({ service, node, cluster, at }) {
  const { data, error } = useData(withQuery("data/tasks", { service, node, at }), cluster.index);
  return h(Fragment, null, h(Trouble, { error }),
    data && h(Table, { columns: service ? OF_SERVICE : OF_NODE, rows: data, order: AS_GIVEN, empty: "There are no tasks." }));
}
