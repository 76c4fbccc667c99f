// The list of services; and one service with its tasks, definition and output.
import { Facts, Fragment, Link, Search, State, Table, Trouble, atQuery, h, imageName, timeText, useData, useMemo, useState } from "./base.js";
import { Logs } from "./logs.js";
import { TaskTable } from "./tasks.js";

export function portText(port) { return `${port.published}→${port.target}/${port.protocol}`; }

function replicasText(service) {
  const counts = `${service.running}/${service.desired}`;
  return service.mode.endsWith("job") ? `${counts}, ${service.completed} completed` : counts;
}

function conditionOf(service) {
  if (service.update && service.update !== "completed") return service.update;
  return service.running >= service.desired ? "running" : "starting";
}

const COLUMNS = [
  { name: "Name", of: (row) => row.name, show: (row) => h(Link, { to: "service", id: row.id }, row.name) },
  { name: "Condition", of: conditionOf, show: (row) => h(State, { value: conditionOf(row) }), narrow: true },
  { name: "Replicas", of: replicasText, number: true },
  { name: "Mode", of: (row) => row.mode, narrow: true },
  { name: "Image", of: (row) => imageName(row.image) },
  { name: "Ports", of: (row) => row.ports.map(portText).join(", ") },
  { name: "Stack", of: (row) => row.stack || "" },
];

export function Services({ cluster, query }) {
  const filter = query.get("filter") || "";
  return h(Fragment, null, h("h1", null, "Services"),
    h("div", { className: "bar" }, h(Search, { value: filter, label: "Name, image, port or stack" })),
    h(Table, { columns: COLUMNS, rows: cluster.services, filter, empty: "There are no services." }));
}

function Definition({ id, at }) {
  const { data, error } = useData(`data/object/service/${id}${atQuery(at)}`);
  const text = useMemo(() => data && JSON.stringify(data.Spec, null, 2), [data]);
  return error ? h(Trouble, { error }) : h("pre", null, text || "…");
}

export function Service({ cluster, at, id }) {
  const [part, show] = useState("tasks");
  const service = cluster.services.find((each) => each.id === id || each.name === id);
  const tasks = useData(`data/tasks?service=${encodeURIComponent(service?.id ?? id)}${atQuery(at, "&")}`, cluster.index);
  if (!service) return h("p", { className: "quiet" }, "There is no such service at this moment.");
  const parts = { tasks: "Tasks", definition: "Definition", output: "Output" };
  return h(Fragment, null,
    h("h1", null, service.name),
    h(Facts, { of: {
      Condition: h(State, { value: conditionOf(service) }), Replicas: replicasText(service), Mode: service.mode,
      Image: service.image, Ports: service.ports.map(portText).join(", "), Stack: service.stack,
      Update: service.updateMessage, Why: h(Link, { to: "why", id: "service/" + service.id }, "Events that led to this state"),
    } }),
    h("div", { className: "bar", role: "tablist" }, Object.entries(parts).map(([name, title]) => h("button", {
      key: name, role: "tab", "aria-selected": part === name, onClick: () => show(name) }, part === name ? h("b", null, title) : title))),
    part === "tasks" && h(Fragment, null, h(Trouble, { error: tasks.error }), h(TaskTable, { tasks: tasks.data || [], of: "service" })),
    part === "definition" && h(Definition, { id: service.id, at }),
    part === "output" && h(Logs, { service: service.id, until: at && cluster.time }),
    at && h("p", { className: "quiet" }, "As of " + timeText(cluster.time)));
}
