// The differences between two moments.
import { Fragment, Trouble, atQuery, h, imageName, setQuery, timeText, useData, useMemo } from "./base.js";

const PARTS = {
  services: (one) => ({ image: imageName(one.image), replicas: `${one.running}/${one.desired}`, mode: one.mode, ports: one.ports.map((port) => port.published).join(", ") }),
  nodes: (one) => ({ state: one.state, availability: one.availability, role: one.role, version: one.version }),
  networks: (one) => ({ subnets: (one.subnets || []).join(", ") }),
};
// Objects in the other lists (secrets, configs) can only be added and removed.
const partsOf = (cluster) => [...Object.entries(PARTS), ...cluster.lists.map((part) => [part, () => ({})])];

function differences(before, after, facts) {
  const old = new Map(before.map((each) => [each.id, each]));
  const out = [];
  for (const each of after) {
    const was = old.get(each.id);
    old.delete(each.id);
    if (!was) { out.push({ id: each.id, name: each.name, how: "added", text: "" }); continue; }
    const [a, b] = [facts(was), facts(each)];
    const changed = Object.keys(b).filter((key) => a[key] !== b[key]).map((key) => `${key} ${a[key] || "none"} → ${b[key] || "none"}`);
    if (changed.length) out.push({ id: each.id, name: each.name, how: "changed", text: changed.join(", ") });
  }
  for (const was of old.values()) out.push({ id: was.id, name: was.name, how: "removed", text: "" });
  return out;
}

export function Compare({ cluster, query }) {
  const from = query.get("from");
  const earlier = useData(from && "data/cluster" + atQuery(from));
  const parts = useMemo(() => (earlier.data ? partsOf(cluster).map(([part, facts]) =>
    [part, differences(earlier.data[part], cluster[part], facts)]).filter(([, found]) => found.length) : []), [earlier.data, cluster]);
  const pick = (event) => { if (event.target.value) setQuery({ from: new Date(event.target.value).toISOString() }); };
  return h(Fragment, null, h("h1", null, "Compare two moments"),
    h("div", { className: "bar" },
      h("label", null, "Earlier moment ", h("input", { type: "datetime-local", step: 1, onChange: pick })),
      h("button", { onClick: () => setQuery({ from: cluster.time }) }, "Use the moment shown"),
      from && h("span", null, timeText(from) + " → " + timeText(cluster.time))),
    h(Trouble, { error: earlier.error }),
    !from && h("p", { className: "quiet" }, "Choose the earlier moment, then move the slider to the later one."),
    earlier.data && !parts.length && h("p", { className: "quiet" }, "There are no differences."),
    parts.map(([part, found]) => h(Fragment, { key: part }, h("h2", null, part[0].toUpperCase() + part.slice(1)),
      h("div", { className: "wide" }, h("table", null, h("tbody", null, found.map((each) => h("tr", { key: each.id },
        h("td", { className: each.how }, each.how), h("td", null, each.name), h("td", null, each.text)))))))));
}
