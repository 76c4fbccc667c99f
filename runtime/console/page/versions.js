// The versions of a service, newest first, each with the fields that it changed.
import { Fragment, Joined, Link, Quiet, State, Trouble, UpdateMessage, h, useData, useState } from "./base.js";
import { Author, Fields } from "./changes.js";

const SHOWN_AT_ONCE = 30;

function Version({ version, number, service, isCurrent }) {
  const { by, change, rollout, fields } = version;
  const isFirst = change === "created" || change === "existing";
  const list = h(Fields, { fields, quiet: isFirst });
  const canReturn = !isCurrent && change !== "removed";
  return h("li", { className: "card" },
    h("p", null, h("b", null, `Version ${number}`), isCurrent && [" ", h("span", { key: 0, className: "tag" }, "current")],
      ` ${change}${version.automatic ? " automatically" : ""} by `, h(Author, { by })),
    rollout && h("p", null, h(State, { value: h(UpdateMessage, { text: rollout.message || rollout.state }),
      severity: rollout.state.endsWith("paused") ? "bad" : rollout.state === "completed" ? "good" : "waits" })),
    isFirst && fields.length ? h("details", null, h("summary", null, `${fields.length} fields, image ${version.image}`), list) : list,
    !fields.length && change === "changed" && h(Quiet, null, version.runs_again ? "The job ran again." : "No field differs."),
    version.values_erased && h(Quiet, null, "Its values were erased, and are not compared."),
    canReturn && h("p", null, h(Joined, { by: " · ", of: [
      h(Link, { to: "compare", more: { from: by.index, service: service.name } }, "Compare with the current one"),
      h(Link, { to: "plan", more: { at: by.index, service: service.name } }, "Plan for going back to it"),
    ] })));
}

export function Versions({ service, cluster, at }) {
  const { data, error } = useData("data/versions?service=" + encodeURIComponent(service.name), `${service.version} ${service.updateMessage}`);
  const [limit, setLimit] = useState(SHOWN_AT_ONCE);
  const versions = (data?.objects || []).filter((version) => !at || version.by.index <= cluster.index).reverse();
  return h(Fragment, null, h(Trouble, { error }),
    h("ol", { className: "plain" }, versions.slice(0, limit).map((version, i) =>
      h(Version, { key: version.by.index, version, number: versions.length - i, service, isCurrent: i === 0 }))),
    versions.length > limit && h("p", null, h("button", { onClick: () => setLimit(limit + SHOWN_AT_ONCE) }, "Older versions")),
    h(Quiet, null, "In a terminal: ", h("code", null, "skein service history " + service.name)));
}
