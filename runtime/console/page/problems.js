// Problems as `skein status` lists them: what is wrong, since when and why, with links to the cause and the output.
import { Fragment, Joined, Link, groupBy, h, useState } from "./base.js";
import { inZone, shownTime, spanText, timeText } from "./moments.js";

const SHOWN_AT_FIRST = 10;

function identityOf({ code, id, name }) { return `${code} ${id} ${name}`; }

function linkTo(problem) {
  const { kind, id, name } = problem;
  if (kind === "service" || kind === "node" || kind === "volume") return h(Link, { to: kind, id }, name);
  return kind === "route" || kind === "certificate" ? h(Link, { to: "routes", more: { filter: name } }, name) : name;
}

function Problem({ problem, time }) {
  const { id, since } = problem, kind = problem.kind === "route" ? "service" : problem.kind;  // that has the route
  return h("li", { className: problem.severity },
    h("p", null, h("span", { className: "tag" }, problem.severity), " ", problem.kind, " ",
      h("b", null, kind !== "cluster" && linkTo(problem)), ": ", h("b", null, inZone(problem.what))),
    problem.why && h("p", null, inZone(problem.why)),
    h("p", { className: "quiet" }, since && `since ${timeText(since)} (${spanText(time - Date.parse(since))}) `,
      h("span", { className: "links" }, h(Joined, { by: " · ", of: [
        ["service", "node", "volume"].includes(kind) && h(Link, { to: "why", id: `${kind}/${id}` }, "Why"),
        kind === "service" && h(Link, { to: "service", id, more: { tab: "output" } }, "Output"),
        since && h(Link, { to: "compare", more: { from: new Date(Date.parse(since) - 3600_000).toISOString() },
          title: "From an hour before the problem began" }, "What changed"),
      ] }))));
}

export function Problems({ problems, cluster, at }) {
  const [all, showAll] = useState(false);
  if (!problems?.length) return null;
  const shown = all ? problems : problems.slice(0, SHOWN_AT_FIRST);
  const time = shownTime(at, cluster);
  const alike = groupBy(shown, identityOf);
  const keyOf = (problem) => `${identityOf(problem)} ${alike.get(identityOf(problem)).indexOf(problem)}`;
  return h(Fragment, null,
    h("ul", { className: "problems" }, shown.map((problem) => h(Problem, { key: keyOf(problem), problem, time }))),
    shown.length < problems.length && h("p", null, h("button", { onClick: () => showAll(true) }, `Show all ${problems.length} problems`)));
}
