// The plan for going back to the moment shown, and the command that does it. The console itself changes nothing.
import { Command, Fragment, Link, Quiet, Trouble, counted, h, setQuery, sortedBy, useData, withQuery } from "./base.js";
import { Fields } from "./changes.js";
import { useCluster } from "./cluster.js";
import { inZone, timeText, zoneText } from "./moments.js";

function Scope({ cluster, present, stack, service }) {
  const services = [...cluster.services, ...present?.services ?? []];
  const names = (list, chosen) => sortedBy([...new Set([...list, chosen])].filter((name) => name), (name) => name);
  const group = (label, kind, list) => h("optgroup", { label }, list.map((name) => h("option", { key: name, value: `${kind}/${name}` }, `${kind} ${name}`)));
  const choose = ({ target }) => {
    const [kind, ...name] = target.value.split("/");
    setQuery({ stack: "", service: "", [kind]: name.join("/") });
  };
  return h("p", null, h("label", null, "Go back with ",
    h("select", { id: "scope", value: stack ? "stack/" + stack : service ? "service/" + service : "stack/", onChange: choose },
      h("option", { value: "stack/" }, "the whole cluster"),
      group("Stacks", "stack", names(services.map((each) => each.stack), stack)),
      group("Services", "service", names(services.map((each) => each.name), service)))));
}

function Steps({ plan, scope }) {
  const { stack, service } = scope;
  const isRefused = plan.refusals.length > 0;
  return h(Fragment, null,
    isRefused && h("div", { className: "error" }, h("b", null, "The command would be refused:"), plan.refusals.map((text) => h("p", { key: text }, text))),
    (plan.warnings.length > 0 || plan.better.length > 0) && h("div", { className: "warning" }, plan.warnings.map((text) => h("p", { key: text }, inZone(text))),
      plan.better.map((moment) => h("p", { key: moment.index }, `The nearest good moment ${moment.text}: `,
        h(Link, { to: "plan", more: { ...scope, at: moment.index } }, timeText(moment.time))))),
    plan.objects.length || isRefused ? h(Fragment, null,
      h("p", null, "Type this on a manager. It shows the plan again, checks the access rules, and asks before it changes anything."),
      h(Command, { words: ["skein", "revert", "--to", plan.index, stack && "--stack", stack, service && "--service", service] }),
      h("h2", null, counted(plan.objects.length, "change"))) : h("p", null, "Nothing to change: the definitions are the same as at that moment."),
    h("ol", { className: "plain" }, plan.objects.map((object, i) => h("li", { key: i, className: "card" },
      h("p", null, h("span", { className: "tag " + object.action }, object.action), ` ${object.kind} `, h("b", null, object.name)),
      h(Fields, { fields: object.fields, quiet: object.action !== "update" }), object.notes.map((note) => h(Quiet, { key: note }, inZone(note)))))),
    h(Quiet, null, `Not covered: ${plan.notCovered.join("; ")}.`));
}

export function Plan({ cluster, at, query }) {
  const scope = { stack: query.get("stack"), service: query.get("stack") ? null : query.get("service") };
  const path = at && withQuery("data/plan", { at: cluster.index, ...scope });
  const { cluster: present, error } = useCluster(null);  // a plan starts from the present state
  const plan = useData(present && path, present?.index);
  if (!at) return h(Fragment, null, h("h1", null, "Plan for going back"), h(Quiet, null, "Choose a moment with the slider, or type a time."));
  return h(Fragment, null,
    h("h1", null, `Plan for going back to ${timeText(cluster.time)} ${zoneText(cluster.time)}`),
    h(Scope, { cluster, present, ...scope }), h(Trouble, { error }),
    plan.path !== path ? h(Quiet, null, "Planning …") : plan.error ? h(Trouble, { error: plan.error }) : h(Steps, { plan: plan.data, scope }));
}
