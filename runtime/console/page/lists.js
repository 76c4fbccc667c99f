// The shorter lists, each with the services that use an object: networks, images, secrets and configs (their names only).
import { Trouble, groupBy, h, imageName, sortedBy, useData, useMemo, withQuery } from "./base.js";
import { timeText } from "./moments.js";
import { List, STACK, USED_BY } from "./table.js";
import { useUses, withUsers } from "./uses.js";

export const NETWORK_COLUMNS = [
  { name: "Name", of: (row) => row.name },
  { name: "Driver", of: (row) => row.driver },
  { name: "Subnets", of: (row) => (row.subnets || []).join(", ") },
  { name: "Kind", of: (row) => ["ingress", "internal", "attachable"].filter((word) => row[word]).join(", "), optional: true },
  USED_BY,
];
export function Networks({ cluster, at, query }) {
  const { uses, error } = useUses(cluster, at);
  return h(List, { title: "Networks", label: "Name, subnet or service", columns: [...NETWORK_COLUMNS, STACK], query,
    rows: withUsers(cluster.networks, "network", uses), empty: "There are no networks." }, h(Trouble, { error }));
}

const IMAGE_COLUMNS = [
  { name: "Image", of: (row) => imageName(row.id) },
  { name: "Running tasks", of: (row) => row.running, number: true },
  USED_BY,
  { name: "Digest", of: (row) => row.id.split("@")[1] || "", optional: true },
];
export function Images({ cluster, at, query }) {
  const { data, error } = useData(withQuery("data/images", { at }), cluster.index);
  const rows = useMemo(() => [...groupBy(data || [], (use) => use.image)].map(([id, uses]) => ({
    id, running: uses.reduce((sum, use) => sum + use.running, 0), services: sortedBy(uses, (service) => service.name),
  })), [data]);
  return h(List, { title: "Images in use", label: "Image or service", columns: IMAGE_COLUMNS, rows, query, empty: data ? "No images are in use." : "" },
    h(Trouble, { error }));
}

export const FILE_COLUMNS = [
  { name: "Name", of: (row) => row.name },
  { name: "Kind", of: (row) => row.kind },
  { name: "Created", of: (row) => row.created, show: (row) => timeText(row.created), narrow: true },
  { name: "Version", of: (row) => row.version || 1, number: true },
  { name: "Replaced", of: (row) => row.replaced || "", show: (row) => row.replaced && timeText(row.replaced), narrow: true, optional: true },
  USED_BY,
];
export function filesOf(cluster, uses) {
  return [["secret", cluster.secrets], ["config", cluster.configs]].flatMap(([kind, files]) =>
    withUsers(files, kind, uses).map((file) => ({ ...file, kind })));
}
export function Files({ cluster, at, query }) {
  const { uses, error } = useUses(cluster, at);
  return h(List, { title: "Secrets and configs", label: "Name or service", columns: [...FILE_COLUMNS, STACK], query,
    rows: filesOf(cluster, uses), empty: "There are no secrets or configs." }, h(Trouble, { error }));
}
