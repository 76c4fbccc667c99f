// The list of stacks; and one stack with its problems and all that belongs to it.
import { Fragment, Joined, Link, Quiet, State, Title, Trouble, groupBy, h, useMemo } from "./base.js";
import { FILE_COLUMNS, NETWORK_COLUMNS, filesOf } from "./lists.js";
import { Problems } from "./problems.js";
import { ROUTE_COLUMNS, useRoutes } from "./routes.js";
import { SERVICE_COLUMNS, USAGE_COLUMNS, useServices } from "./services.js";
import { AS_GIVEN, List, ServiceLinks, Table } from "./table.js";
import { useUses, withUsers } from "./uses.js";
import { VOLUME_COLUMNS, useVolumes } from "./volumes.js";

function stackOf(name, services) {
  const lasting = services.filter((service) => !service.mode.endsWith("job"));
  const sum = (list, key) => list.reduce((total, service) => total + service[key], 0);
  const measured = services.filter((service) => service.cpu >= 0);
  const broken = services.filter((service) => service.problems.length);
  const busy = services.find((service) => !["running", "completed", "idle", "stopped"].includes(service.condition));
  const running = sum(lasting, "running");
  return {
    id: name, name, services, broken, tasks: `${running}/${sum(lasting, "desired")}`,
    condition: broken.length ? "failing" : busy?.condition ?? (running ? "running" : "stopped"),
    cpu: measured.length ? sum(measured, "cpu") : -1, memory: measured.length ? sum(measured, "memory") : -1,
  };
}

const COLUMNS = [
  { name: "Name", of: (row) => row.name, show: (row) => h(Link, { to: "stack", id: row.name }, row.name) },
  { name: "Condition", of: (row) => row.condition, show: (row) => h(State, { value: row.condition }), narrow: true },
  { name: "Services", of: (row) => row.services.length, number: true },
  { name: "Tasks", of: (row) => row.tasks, number: true },
  ...USAGE_COLUMNS,
  { name: "Services with problems", of: (row) => row.broken.map((service) => service.name).join(", "), optional: true,
    show: (row) => h(ServiceLinks, { services: row.broken }) },
];

export function Stacks(page) {
  const { services, note } = useServices(page);
  const rows = useMemo(() => [...groupBy(services.filter((service) => service.stack), (service) => service.stack)]
    .map(([name, its]) => stackOf(name, its)), [services]);
  return h(List, { title: "Stacks", label: "Name or condition", query: page.query, columns: COLUMNS, rows, order: AS_GIVEN, empty: "There are no stacks." },
    note && h(Quiet, null, note));
}

export function Stack(page) {
  const { cluster, status, at, id } = page;
  const services = useServices(page).services.filter((service) => service.stack === id);
  const { uses, error } = useUses(cluster, at);
  const volumes = useVolumes(cluster, at), routes = useRoutes(page);
  const why = (text) => h(Link, { to: "why", id: "stack/" + id }, text);
  if (!services.length) return h(Quiet, null, "There is no such stack at this moment. ", why("Look for it in the log"));
  const belongs = (row) => row.stack === id || row.services?.some((service) => service.stack === id);
  const parts = [
    ["Services", SERVICE_COLUMNS, services],
    ["Routes", ROUTE_COLUMNS, routes.rows.filter(belongs)],
    ["Volumes", VOLUME_COLUMNS, volumes.rows.filter(belongs)],
    ["Networks", NETWORK_COLUMNS, withUsers(cluster.networks, "network", uses).filter((row) => belongs(row) && !row.ingress)],
    ["Secrets and configs", FILE_COLUMNS, filesOf(cluster, uses).filter(belongs)],
  ];
  const ids = new Set(parts.flatMap(([, , rows]) => rows.map((row) => row.id)));
  const stack = stackOf(id, services);
  return h(Fragment, null, h(Title, { kind: "Stack" }, id),
    h("p", null, h(Joined, { by: " · ", of: [h(State, { value: stack.condition }), `${stack.tasks} tasks`, why("Events that led to this state")] })),
    h(Problems, { problems: status.problems?.filter((problem) => ids.has(problem.id)), cluster, at }),
    h(Trouble, { error: error || volumes.error || routes.error }),
    parts.map(([title, columns, rows]) => rows.length > 0 && h(Fragment, { key: title }, h("h2", null, title), h(Table, { columns, rows }))));
}
