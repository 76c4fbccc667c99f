// HTTP routes, the certificates of their hosts, and the entry nodes that serve them.
import { Fragment, Link, Quiet, State, Trouble, h, millisecondsText, rateText, shareText, useData, useTick, withQuery } from "./base.js";
import { inZone, timeText } from "./moments.js";
import { List, ServiceLinks, Table } from "./table.js";

// `isLive`: the entry nodes have said how they fare. The log does not have that.
function conditionOf(route, service, status, isLive) {
  if (route.error) return "error";
  if (route.options.includes("maintenance")) return "maintenance";
  if (!service.running) return "no tasks";
  const has = (code) => status.problems?.some((problem) => problem.code === code && problem.id === service.id);
  if (has("route-errors")) return "failing";
  if (has("route-slow")) return "slow";
  return isLive ? "serving" : "unknown";
}

// -> {rows, certificates, entries, note, error}
export function useRoutes({ cluster, status, at }) {
  const { data, error } = useData(withQuery("data/routes", { at }), `${cluster.index} ${useTick(at ? 0 : 15)}`);
  const isLive = !at && !error && !data?.note;
  const services = new Map(cluster.services.map((service) => [service.id, service]));
  const certificates = new Map((data?.certificates || []).map((each) => [each.name, each]));
  const counted = useData(!at && data?.routes.length > 0 && "data/requests", useTick(at ? 0 : 5));
  const requests = new Map((!at && counted.data ? counted.data.routes : []).map((each) => [each.key, each]));
  const rows = (data?.routes || []).filter((route) => services.has(route.service)).map((route) => ({
    ...route, id: route.place, services: [services.get(route.service)], condition: conditionOf(route, services.get(route.service), status, isLive),
    requests: requests.get(route.key), certificate: route.https !== "off" && certificates.get(route.place.split("/")[0]),
  }));
  return { ...data, rows, error, note: data?.note || (!at && counted.data?.note) };
}

// Of the last minute, for all hosts and paths of the route.
function requestColumn(name, valueOf, text) {
  return { name, of: ({ requests }) => (requests?.requests ? valueOf(requests) : -1), number: true, optional: true,
    show: ({ requests }) => requests?.requests > 0 && text(valueOf(requests)) };
}

export const ROUTE_COLUMNS = [
  { name: "Route", of: (row) => row.place },
  { name: "Condition", of: (row) => row.condition, show: (row) => h(State, { value: row.condition }), narrow: true },
  { name: "Service", of: (row) => row.services[0].name, show: (row) => h(ServiceLinks, { services: row.services }) },
  { name: "Port", of: (row) => row.port, number: true },
  { name: "Tasks", of: ({ services: [service] }) => `${service.running}/${service.desired}`, number: true },
  requestColumn("Requests", (each) => each.rate, rateText),
  requestColumn("5xx", (each) => each.failed / each.requests, shareText),
  ...[50, 95, 99].map((part) => requestColumn("p" + part, (each) => each["p" + part], millisecondsText)),
  { name: "HTTPS", of: (row) => row.https },
  { name: "Certificate", of: (row) => row.certificate?.state || "", optional: true, narrow: true,
    show: (row) => row.certificate && h(State, { value: row.certificate.state }) },
  { name: "Options", of: (row) => row.options.join(", "), optional: true },
  { name: "Error", of: (row) => row.error || "", optional: true },
];

const CERTIFICATE_COLUMNS = [
  { name: "Host", of: (row) => row.name },
  { name: "State", of: (row) => row.state, show: (row) => h(State, { value: row.state }), narrow: true },
  { name: "Source", of: (row) => row.source },
  { name: "Expires", of: (row) => row.expires || "", show: (row) => row.expires && timeText(row.expires), narrow: true },
  { name: "Renewal", of: (row) => row.renewal || "", show: (row) => row.renewal && timeText(row.renewal), narrow: true, optional: true },
  { name: "Used by", of: (row) => row.services.join(", "),
    show: (row) => h(ServiceLinks, { services: row.services.map((name) => ({ id: name, name })) }) },
  { name: "Message", of: (row) => inZone(row.message || ""), optional: true },
];

const ENTRY_COLUMNS = [
  { name: "Node", of: (row) => row.name, show: (row) => h(Link, { to: "node", id: row.id }, row.name) },
  { name: "State", of: (row) => row.state, show: (row) => h(State, { value: row.state }), narrow: true },
  { name: "Address", of: (row) => row.address },
  { name: "Error", of: (row) => row.error || "", optional: true },
];

export function Routes({ cluster, status, at, query }) {
  const { rows, routes, certificates, entries, note, error } = useRoutes({ cluster, status, at });
  return h(Fragment, null,
    h(List, { title: "Routes", label: "Host, path or service", query, columns: ROUTE_COLUMNS, rows,
      empty: routes ? "There are no routes. The labels skein.http.host and skein.http.port give a service one." : "" },
    h(Trouble, { error }), note && h("p", { className: "warning" }, note),
    at && rows.length > 0 && h(Quiet, null, "Whether a route answered is not known for the past, unless a problem was logged.")),
    certificates?.length > 0 && h(Fragment, null, h("h2", null, "Certificates"),
      h(Table, { columns: CERTIFICATE_COLUMNS, rows: certificates, filter: (query.get("filter") || "").split("/")[0] })),
    entries?.length > 0 && h(Fragment, null, h("h2", null, "Entry nodes"), h(Table, { columns: ENTRY_COLUMNS, rows: entries })));
}
