// The cluster on one page: counts, waiting tasks with the reasons, and a map of the nodes with a square for each task.
import { Fragment, Link, State, Table, h, severityOf, useEffect, useMemo, useRef } from "./base.js";

const RUNNING = 512;
const byName = new Intl.Collator(undefined, { numeric: true });
const SIDE = 9;  // of a square with its gap, in CSS pixels

const tasksText = (tasks) => (tasks.length === 1 ? "1 task" : `${tasks.length} tasks`);

function severityOfTask([, , state]) {
  if (state === RUNNING || state === 576) return "good";
  return state > RUNNING ? "bad" : "waits";
}

function draw(canvas, tasks, across, colours) {
  const scale = devicePixelRatio || 1;
  const down = Math.max(1, Math.ceil(tasks.length / across));
  canvas.width = across * SIDE * scale;
  canvas.height = down * SIDE * scale;
  canvas.style.height = down * SIDE + "px";
  canvas.style.width = across * SIDE + "px";
  const context = canvas.getContext("2d");
  context.scale(scale, scale);
  tasks.forEach((task, i) => {
    context.fillStyle = colours[severityOfTask(task)];
    context.fillRect(i % across * SIDE, Math.floor(i / across) * SIDE, SIDE - 2, SIDE - 2);
  });
}

// All nodes have the same width, so it is read once: each reading after a change makes the browser compute the layout.
function drawAll(map, tasksOf) {
  const canvases = [...map.querySelectorAll("canvas")];
  if (!canvases.length) return;
  const across = Math.max(1, Math.floor(canvases[0].parentNode.querySelector("span").clientWidth / SIDE));
  const style = getComputedStyle(map);
  const colours = Object.fromEntries(["good", "waits", "bad"].map((name) => [name, style.getPropertyValue("--" + name)]));
  for (const canvas of canvases) draw(canvas, tasksOf(canvas.dataset.node), across, colours);
}

function Map({ cluster }) {
  const map = useRef(null);
  const nodes = useMemo(() => {
    const all = cluster.nodes.map((node) => ({ node, tasks: [] }));
    for (const task of cluster.tasks) if (task[1] >= 0) all[task[1]].tasks.push(task);
    return all.sort((a, b) => byName.compare(a.node.name, b.node.name));
  }, [cluster]);
  useEffect(() => {
    const show = () => drawAll(map.current, (place) => nodes[place].tasks);
    const dark = matchMedia("(prefers-color-scheme: dark)");
    show();
    addEventListener("resize", show);
    dark.addEventListener("change", show);
    return () => { removeEventListener("resize", show); dark.removeEventListener("change", show); };
  }, [nodes]);
  return h("div", { className: "map", ref: map }, nodes.map(({ node, tasks }, i) =>
    h(Link, { key: node.id, to: "node", id: node.id, title: node.name },
      h("span", { className: "state " + severityOf(node.state) }, node.name.split(".")[0]),
      h("span", { className: "quiet" }, tasksText(tasks), node.availability !== "active" && ", " + node.availability),
      h("canvas", { "data-node": i, role: "img", "aria-label": tasksText(tasks) }))));
}

function Figure({ to, count, of, name }) {
  return h(Link, { to }, h("strong", null, count, of !== undefined && h("span", { className: "quiet" }, " / " + of)), name);
}

export function Overview({ cluster }) {
  const names = useMemo(() => new globalThis.Map(cluster.services.map((service) => [service.id, service.name])), [cluster]);
  const ready = cluster.nodes.filter((node) => node.state === "ready").length;
  const whole = cluster.services.filter((service) => service.running >= service.desired).length;
  const running = cluster.tasks.filter((task) => task[2] === RUNNING).length;
  const columns = useMemo(() => [
    { name: "Service", of: (row) => names.get(row.service) || row.service,
      show: (row) => h(Link, { to: "service", id: row.service }, names.get(row.service) || row.service) },
    { name: "Tasks", of: (row) => row.tasks, number: true },
    { name: "State", of: (row) => row.state, show: (row) => h(State, { value: row.state }) },
    { name: "Reason", of: (row) => row.reason || "" },
  ], [names]);
  return h(Fragment, null,
    h("h1", null, "Cluster"),
    h("div", { className: "figures" },
      h(Figure, { to: "nodes", count: ready, of: cluster.nodes.length, name: "nodes ready" }),
      h(Figure, { to: "services", count: whole, of: cluster.services.length, name: "services at full size" }),
      h(Figure, { to: "services", count: running, of: cluster.tasks.length, name: "tasks running" }),
      h(Figure, { to: "networks", count: cluster.networks.length, name: cluster.networks.length === 1 ? "network" : "networks" })),
    cluster.waiting.length > 0 && h(Fragment, null, h("h2", null, "Waiting"), h(Table, { columns, rows: cluster.waiting })),
    h("h2", null, "Tasks on nodes"),
    cluster.nodes.length > 0 ? h("p", { className: "legend quiet" }, h("span", { className: "state good" }, "running"),
      h("span", { className: "state waits" }, "starting"), h("span", { className: "state bad" }, "failed")) :
      h("p", { className: "quiet" }, "There are no nodes."),
    h(Map, { cluster }));
}
