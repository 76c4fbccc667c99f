// One service: its problems and charts, and tabs for tasks, output, versions and definition.
import { Facts, Fragment, Joined, Link, Quiet, State, Title, UpdateMessage, h } from "./base.js";
import { Charts } from "./charts.js";
import { Definition } from "./definition.js";
import { Output } from "./output.js";
import { Problems } from "./problems.js";
import { portText, replicasText, useServices } from "./services.js";
import { Tasks } from "./tasks.js";
import { Versions } from "./versions.js";

const TABS = new Map([["tasks", "Tasks"], ["output", "Output"], ["versions", "Versions"], ["definition", "Definition"]]);

export function Service(page) {
  const { cluster, at, id, query } = page;
  const service = useServices(page).services.find((each) => each.id === id || each.name === id);
  const why = (text) => h(Link, { to: "why", id: "service/" + (service?.id ?? id) }, text);
  if (!service) return h(Quiet, null, "There is no such service at this moment. ", why("Look for it in the log"));
  const tab = TABS.has(query.get("tab")) ? query.get("tab") : "tasks";
  return h(Fragment, null,
    h(Title, { kind: "Service" }, service.name),
    h(Problems, { problems: service.problems, cluster, at }),
    h("div", { className: "summary" + (tab === "tasks" ? "" : " aside") },
      h(Facts, { of: {
        Condition: h(Joined, { by: " · ", of: [h(State, { value: service.condition }), why("Events that led to this state")] }),
        Replicas: `${replicasText(service)}, ${service.mode}`, Image: service.image, Ports: service.ports.map(portText).join(", "),
        Stack: service.stack && h(Link, { to: "stack", id: service.stack }, service.stack),
        Update: service.updateMessage && h(UpdateMessage, { text: service.updateMessage }),
      } }),
      h(Charts, { service: service.id, cluster, at })),
    h("div", { className: "tabs" }, [...TABS].map(([name, title]) =>
      h(Link, { key: name, to: "service", id, more: { tab: name }, "aria-current": tab === name ? "page" : undefined }, title))),
    tab === "tasks" && h(Tasks, { service: service.id, cluster, at }),
    tab === "output" && h(Output, { service, cluster, at, query }),
    tab === "versions" && h(Versions, { service, cluster, at }),
    tab === "definition" && h(Definition, { service, cluster, at }));
}
