// The cluster on one page: its problems, counts, updates under way, and a map of the nodes with a square for each task.
import { Fragment, Link, Quiet, Trouble, bytesText, coresText, counted, h, memo, severityOf, sortedBy, useIsPainted, useMemo, useUsage } from "./base.js";
import { Problems } from "./problems.js";

const RUNNING = 512, COMPLETE = 576;
const SIDE = 9;  // of a square with its gap, in CSS pixels
const ACROSS = 15, SQUARES_MAX = 10 * ACROSS;
const SEVERITIES = ["bad", "waits", "good", "idle"];
const NODES_AT_FIRST = 36;  // about a screen; the others follow after the first view
const UPDATES_SHOWN = 10;

function severityOfTask(state, node) {
  if (node.state === "down") return "idle";
  if (state === RUNNING || state === COMPLETE) return "good";
  return state > RUNNING ? "bad" : "waits";
}

// `counts`: of tasks, by severity. A row of squares is one dashed line. With very many tasks, a square stands for several.
function Squares({ counts, total }) {
  const share = Math.ceil(total / SQUARES_MAX);
  let place = 0;
  const paths = SEVERITIES.filter((severity) => counts[severity]).map((severity) => {
    let d = "";
    for (const end = place + Math.ceil(counts[severity] / share); place < end;) {
      const length = Math.min(end - place, ACROSS - place % ACROSS);
      d += `M${place % ACROSS * SIDE} ${(Math.floor(place / ACROSS) + 0.5) * SIDE}h${length * SIDE - 1}`;
      place += length;
    }
    return h("path", { key: severity, className: severity, d });
  });
  return h("svg", { width: ACROSS * SIDE, height: Math.ceil(place / ACROSS) * SIDE, "aria-hidden": true }, paths);
}

function Meter({ name, used, of, text, figure }) {
  const percent = Math.min(100, Math.round(100 * used / of));
  return of > 0 && h("span", { className: "meter", title: text }, name,
    h("i", null, h("i", { className: percent >= 90 ? "full" : undefined, style: { width: percent + "%" } })), figure ?? percent + " %");
}

const NodeMap = memo(({ cluster, at }) => {
  const isPainted = useIsPainted();
  const { used } = useUsage(at);
  const nodes = useMemo(() => {
    const all = cluster.nodes.map((node) => ({ node, total: 0, counts: { bad: 0, waits: 0, good: 0, idle: 0 } }));
    for (const task of cluster.tasks) {
      const place = all[task[1]];
      if (!place) continue;
      place.total += 1;
      place.counts[severityOfTask(task[2], place.node)] += 1;
    }
    return sortedBy(all, (each) => (each.node.state === "ready" ? "b" : "a") + each.node.name);
  }, [cluster]);
  return h("div", { className: "map" }, nodes.slice(0, isPainted ? Infinity : NODES_AT_FIRST).map(({ node, total, counts }) => {
    const use = used.get(node.id);
    const words = [counted(total, "task"), node.state !== "ready" && node.state, node.availability !== "active" && node.availability];
    return h(Link, { key: node.id, to: "node", id: node.id, title: node.name, className: severityOf(node.state) },
      h("span", { className: "state " + severityOf(node.state) }, node.name.split(".")[0]),
      h("span", { className: "quiet" }, words.filter((word) => word).join(", ")),
      use && h(Meter, { name: "CPU", used: use.cpu, of: node.cpus, figure: coresText(use.cpu), text: `${use.cpu.toFixed(1)} of ${node.cpus} CPUs` }),
      use && h(Meter, { name: "Mem", used: use.memory, of: node.memory, text: `${bytesText(use.memory)} of ${bytesText(node.memory)}` }),
      h(Squares, { counts, total }));
  }));
});

function Figure({ to, count, of, name }) {
  return h(Link, { to }, h("strong", null, count, h("span", { className: "quiet" }, " / " + of)), name);
}

function Figures({ cluster }) {
  const lasting = cluster.services.filter((service) => !service.mode.endsWith("job"));
  const sum = (valueOf) => lasting.reduce((total, service) => total + valueOf(service), 0);
  return h("div", { className: "figures" },
    h(Figure, { to: "nodes", count: cluster.nodes.filter((node) => node.state === "ready").length, of: cluster.nodes.length, name: "nodes ready" }),
    h(Figure, { to: "services", count: sum((service) => Number(service.running >= service.desired)), of: lasting.length, name: "services at full size" }),
    h(Figure, { to: "services", count: sum((service) => service.running), of: sum((service) => service.desired), name: "tasks running" }));
}

// What is not a problem, or not yet: updates, and tasks that are about to start.
function UnderWay({ cluster, problems }) {
  const broken = new Set((problems || []).map((problem) => problem.id));
  const waiting = new Map(cluster.waiting.map((each) => [each.service, each]));
  const busy = cluster.services.filter((service) => service.update || waiting.has(service.id));
  const lines = sortedBy(busy, (service) => service.name).flatMap((service) => {
    const wait = !broken.has(service.id) && !service.mode.endsWith("job") && waiting.get(service.id);
    const update = { updating: "is being updated", rollback_started: "is being rolled back" }[service.update];
    const text = update || (wait && `has ${counted(wait.tasks, "task")} in the state ${wait.state}` + (wait.reason && wait.reason !== wait.state ? `: ${wait.reason}` : ""));
    return text ? [h("li", { key: service.id }, h(Link, { to: "service", id: service.id }, service.name), " ", text)] : [];
  });
  return lines.length > 0 && h(Fragment, null, h("h2", null, "Under way"), h("ul", { className: "plain" }, lines.slice(0, UPDATES_SHOWN),
    lines.length > UPDATES_SHOWN && h("li", { className: "quiet" }, `and ${lines.length - UPDATES_SHOWN} more`)));
}

function Verdict({ status: { problems, note, error } }) {
  if (!problems || error) return h("h1", { "aria-busy": !error }, error ? "The problems are not known" : "Looking for problems …");
  if (!problems.length) return h("h1", { className: "state " + (note ? "waits" : "good") }, note ? "No known problems" : "No problems");
  return h("h1", { className: "state " + (problems.some((each) => each.severity === "critical") ? "bad" : "waits") }, counted(problems.length, "problem"));
}

export function Overview({ cluster, status, at }) {
  return h(Fragment, null,
    h(Verdict, { status }), h(Trouble, { error: status.error }),
    status.note && h(Quiet, null, "This list may be incomplete: " + status.note + "."),
    h(Problems, { problems: status.problems, cluster, at }),
    h(Figures, { cluster }),
    cluster.services.length === 0 && h(Quiet, null, "There are no services. ", h("code", null, "docker service create"), " or ",
      h("code", null, "docker stack deploy"), " starts the first."),
    h(UnderWay, { cluster, problems: status.problems }),
    h("h2", null, "Tasks on nodes"),
    cluster.nodes.length > 0 ? h("p", { className: "legend quiet" },
      [["good", "running"], ["waits", "starting"], ["bad", "failed"], ["", "node is down"]].map(([severity, text]) =>
        h("span", { key: text, className: "state " + severity }, text))) : h(Quiet, null, "There are no nodes."),
    h(NodeMap, { cluster, at }));
}
