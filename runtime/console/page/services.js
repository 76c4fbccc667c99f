// The list of services, and the words for their condition.
import { Link, Quiet, State, bytesText, coresText, groupBy, h, imageName, sortedBy, useMemo, useUsage } from "./base.js";
import { AS_GIVEN, List, STACK } from "./table.js";

const RUNNING = 512;
const UPDATES = { updating: "updating", paused: "update paused", rollback_started: "rolling back", rollback_paused: "rollback paused" };

export function portText(port) { return `${port.published}→${port.target}/${port.protocol}`; }

export function replicasText(service) {
  return service.mode.endsWith("job") ? `${service.running} running, ${service.completed} completed` : `${service.running}/${service.desired}`;
}

// `coming`: it has a task that has not started yet.
function conditionOf(service, problems, coming) {
  const has = (code) => problems.some((problem) => problem.code === code);
  if (service.mode.endsWith("job")) {
    if (has("job-failed")) return "failed";
    if (problems.length && !service.running) return "waiting";
    return service.running ? "running" : coming ? "starting" : service.completed ? "completed" : "idle";
  }
  const lacks = service.running < service.desired;
  if (has("service-given-up") && !service.running) return "given up";
  if (has("service-crash-loop")) return "crashing";
  if (has("route-errors") && !lacks) return "failing";
  if (UPDATES[service.update]) return UPDATES[service.update];
  if (problems.length && lacks) return service.running === 0 ? "down" : "degraded";
  if (problems.length) return service.update === "rollback_completed" ? "rolled back" : "degraded";
  if (lacks) return coming ? "starting" : service.running ? "degraded" : "stopped";
  return service.desired ? "running" : "stopped";
}

// -> {services, note}: the services with `condition`, `problems`, and the present `cpu` and `memory` (-1: not known);
// those with problems first.
export function useServices({ cluster, status, at }) {
  const { used, note } = useUsage(at, true);
  const services = useMemo(() => {
    const coming = new Set(cluster.tasks.filter((task) => task[2] < RUNNING).map((task) => task[0]));
    const problemsOf = groupBy(status.problems || [], (problem) => problem.id);
    return sortedBy(cluster.services.map((service, i) => {
      const problems = problemsOf.get(service.id) || [];
      const { cpu = -1, memory = -1 } = used.get(service.id) || {};
      const condition = status.problems ? conditionOf(service, problems, coming.has(i)) : status.error ? "unknown" : "loading";
      return { ...service, problems, cpu, memory, condition };
    }), (service) => (service.problems.length ? "a" : "b") + service.name);
  }, [cluster, status, used]);
  return { services, note };
}

export const USAGE_COLUMNS = [
  { name: "CPU", of: (row) => row.cpu, show: (row) => row.cpu >= 0 && coresText(row.cpu), number: true, optional: true },
  { name: "Memory", of: (row) => row.memory, show: (row) => row.memory >= 0 && bytesText(row.memory), number: true, optional: true },
];

export const SERVICE_COLUMNS = [
  { name: "Name", of: (row) => row.name, show: (row) => h(Link, { to: "service", id: row.id }, row.name) },
  { name: "Condition", of: (row) => row.condition, show: (row) => h(State, { value: row.condition }), narrow: true },
  { name: "Replicas", of: replicasText, number: true },
  ...USAGE_COLUMNS,
  { name: "Mode", of: (row) => row.mode, narrow: true },
  { name: "Image", of: (row) => imageName(row.image) },
  { name: "Ports", of: (row) => row.ports.map(portText).join(", "), optional: true },
];
const COLUMNS = [...SERVICE_COLUMNS, STACK];

export function Services(page) {
  const { services, note } = useServices(page);
  return h(List, { title: "Services", label: "Name, condition, image, port or stack", query: page.query, columns: COLUMNS,
    rows: services, order: AS_GIVEN, empty: "There are no services." }, note && h(Quiet, null, note));
}
