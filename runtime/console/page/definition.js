// A service's definition as fields with names and units. A field that has no entry here is shown under its own name.
import { Facts, Fragment, Link, Trouble, bytesText, h, shellWord, useData, withQuery } from "./base.js";

const NAMES = new Map(Object.entries({
  Args: "Arguments", Env: "Variables", Dir: "Working directory", TTY: "Terminal", Healthcheck: "Health check", DNSConfig: "DNS",
  NanoCPUs: "CPUs", MemoryBytes: "Memory", Pids: "Processes", CapabilityAdd: "Added capabilities", CapabilityDrop: "Dropped capabilities",
  MaxReplicas: "Replicas on one node, at most", OomScoreAdj: "OOM score", Test: "Command", SELinuxContext: "SELinux", AppArmor: "AppArmor",
}));
const DURATIONS = new Set(["Delay", "Window", "Monitor", "Interval", "Timeout", "StartPeriod", "StartInterval", "StopGracePeriod"]);
const PAIRS = new Set(["Labels", "Sysctls", "Options", "DriverOpts"]);  // their keys are users' text

function nameOf(key) { return NAMES.get(key) || key.replace(/(?<=[a-z])[A-Z]/g, (letter) => " " + letter.toLowerCase()); }

function durationText(ns) {
  const [size, unit] = [[3600e9, "h"], [60e9, "min"], [1e9, "s"]].find(([each]) => ns >= each && ns % each === 0) || (ns ? [1e6, "ms"] : [1, "s"]);
  return `${ns / size} ${unit}`;
}

const isEmpty = (value) => value === null || value === undefined || value === false || value === "" ||
  (typeof value === "object" && Object.values(value).every(isEmpty));
const lines = (list) => list.map((each, i) => h("div", { key: i }, each));
const code = (text) => h("code", null, text);
const pairs = (object) => Object.entries(object).map(([key, value]) => `${key}=${value}`);

function fileLine(name, file) {
  return [h(Link, { key: 0, to: "files", more: { filter: name } }, name),
    file && ` as ${file.Name}, owner ${file.UID}:${file.GID}, mode ${file.Mode.toString(8).padStart(4, "0")}`];
}

function mountLine({ Type, Source, Target, ReadOnly, ...rest }) {
  const options = fieldsOf(rest);
  return h(Fragment, null, Type, " ", Source && (Type === "bind" ? code(Source) : h(Link, { to: "volumes", more: { filter: Source } }, Source)),
    " at ", code(Target), ReadOnly && ", read-only", options.length > 0 && h(Facts, { of: options }));
}

// Lists whose entries take one line each.
const ENTRIES = new Map(Object.entries({
  Env: code, Constraints: code, Mounts: mountLine,
  Secrets: (each) => fileLine(each.SecretName, each.File),
  Configs: (each) => fileLine(each.ConfigName, each.File),
  Ulimits: (each) => `${each.Name}: soft ${each.Soft}, hard ${each.Hard}`,
  Preferences: (each) => "spread over " + each.Spread.SpreadDescriptor,
  Platforms: (each) => [each.OS, each.Architecture].filter((part) => part).join("/"),
  Ports: (each) => `${each.PublishedPort || "any free port"} → ${each.TargetPort}/${each.Protocol}, ${each.PublishMode}`,
  Networks: (each) => [h(Link, { key: 0, to: "networks", more: { filter: each.Target } }, each.Target),
    each.Aliases && " as " + each.Aliases.join(", "), each.DriverOpts && ", " + pairs(each.DriverOpts).join(", ")],
}));

function valueOf(key, value) {
  if (DURATIONS.has(key)) return durationText(value);
  if (key === "NanoCPUs") return String(value / 1e9);
  if (key.endsWith("Bytes")) return bytesText(value);
  if (key === "MaxAttempts" || key === "Parallelism") return value ? String(value) : "no limit";
  if (key === "Command" || key === "Args" || key === "Test") return code(value.map(shellWord).join(" "));
  if (Array.isArray(value)) return lines(value.map(ENTRIES.get(key) || ((each) => valueOf("", each))));
  if (PAIRS.has(key)) return lines(pairs(value).map(code));
  if (typeof value === "object") return h(Facts, { of: fieldsOf(value) });
  return value === true ? "yes" : String(value);
}

function fieldsOf(object) {
  return Object.entries(object || {}).filter(([key, value]) => (PAIRS.has(key) ? Object.keys(value || {}).length : !isEmpty(value)))
    .map(([key, value]) => [nameOf(key), valueOf(key, value)]);
}

function sectionsOf(spec, service, cluster) {
  const { Name, Labels, Mode, TaskTemplate, EndpointSpec, UpdateConfig, RollbackConfig, Networks: legacy, ...rest } = spec;
  const { ContainerSpec, Resources, RestartPolicy, Placement, Networks, LogDriver, ForceUpdate, Runtime, ...task } = TaskTemplate;
  const { Mounts, Secrets, Configs, Isolation, ...container } = ContainerSpec;
  const named = (each) => ({ ...each, Target: cluster.networks.find((network) => network.id === each.Target)?.name ?? each.Target });
  return [
    ["Service", { Name, Mode: service.mode, ...Object.values(Mode)[0], Labels, ForcedUpdates: ForceUpdate || null, ...rest, ...task }],
    ["Container", { ...container, Isolation: Isolation !== "default" && Isolation }],
    ["Files", { Mounts, Secrets, Configs }],
    ["Networks and ports", { Networks: (Networks || legacy)?.map(named), Ports: EndpointSpec?.Ports, EndpointMode: EndpointSpec?.Mode }],
    ["Resources", Resources], ["Placement", Placement], ["Restarts", RestartPolicy],
    ["Updates", UpdateConfig], ["Rollbacks", RollbackConfig], ["Log driver", LogDriver],
  ].map(([title, object]) => [title, fieldsOf(object)]).filter(([, fields]) => fields.length);
}

export function Definition({ service, cluster, at }) {
  const { data, error } = useData(withQuery("data/object/service/" + service.id, { at }), service.version);
  return h(Fragment, null, h(Trouble, { error }), data && h(Fragment, null,
    h("div", { className: "sections" }, sectionsOf(data.Spec, service, cluster).map(([title, fields]) =>
      h("section", { key: title, className: "card" }, h("h2", null, title), h(Facts, { of: fields })))),
    h("details", null, h("summary", null, "As JSON"), h("pre", { tabIndex: 0 }, JSON.stringify(data.Spec, null, 2)))));
}
