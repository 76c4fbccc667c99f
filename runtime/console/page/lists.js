// The shorter lists: networks, images in use, cluster volumes, certificates, secrets and configs (their names only).
import { Fragment, Link, Search, Table, h, imageName, timeText, useMemo } from "./base.js";

function List({ title, label, columns, rows, query, empty }) {
  const filter = query.get("filter") || "";
  return h(Fragment, null, h("h1", null, title), h("div", { className: "bar" }, h(Search, { value: filter, label })),
    h(Table, { columns, rows, filter, empty }));
}

const NETWORK_COLUMNS = [
  { name: "Name", of: (row) => row.name },
  { name: "Driver", of: (row) => row.driver },
  { name: "Subnets", of: (row) => (row.subnets || []).join(", ") },
  { name: "Kind", of: (row) => [row.internal && "internal", row.attachable && "attachable"].filter((word) => word).join(", ") },
];
function Networks({ cluster, query }) {
  return h(List, { title: "Networks", label: "Name or subnet", columns: NETWORK_COLUMNS, rows: cluster.networks, query,
    empty: "There are no networks." });
}

const IMAGE_COLUMNS = [
  { name: "Image", of: (row) => imageName(row.id) },
  { name: "Tasks", of: (row) => row.tasks, number: true },
  { name: "Services", of: (row) => row.services.map((service) => service.name).join(", "),
    show: (row) => row.services.map((service, i) => h(Fragment, { key: service.id }, i > 0 && ", ",
      h(Link, { to: "service", id: service.id }, service.name))) },
  { name: "Digest", of: (row) => row.id.split("@")[1] || "" },
];
function Images({ cluster, query }) {
  const rows = useMemo(() => {
    const images = new Map();
    for (const service of cluster.services) {
      const row = images.get(service.image) || { id: service.image, tasks: 0, services: [] };
      row.tasks += service.running;
      row.services.push(service);
      images.set(service.image, row);
    }
    return [...images.values()];
  }, [cluster]);
  return h(List, { title: "Images in use", label: "Image or service", columns: IMAGE_COLUMNS, rows, query,
    empty: "No images are in use." });
}

const VOLUME_COLUMNS = [
  { name: "Name", of: (row) => row.name },
  { name: "Owner", of: (row) => row.owner + (row.movesTo ? `, moving to ${row.movesTo}` : "") },
  { name: "Copies", of: (row) => row.copies.join(", ") },
  { name: "Availability", of: (row) => row.availability },
  { name: "Snapshots", of: (row) => row.snapshots, number: true },
  { name: "Backup", of: (row) => row.backup || "",
    show: (row) => (row.backupFailure ? `failed: ${row.backupFailure}` : row.backup ? timeText(row.backup) : "") },
];
function Volumes({ cluster, query }) {
  return h(List, { title: "Cluster volumes", label: "Name or node", columns: VOLUME_COLUMNS, rows: cluster.volumes, query,
    empty: "There are no volumes of the driver skein." });
}

const CERTIFICATE_COLUMNS = [
  { name: "Host", of: (row) => row.name },
  { name: "Source", of: (row) => row.source },
  { name: "Services", of: (row) => row.services.join(", ") },
  { name: "Expires", of: (row) => row.expires, show: (row) => timeText(row.expires) },
  { name: "Error", of: (row) => row.error || "" },
];
function Certificates({ cluster, query }) {
  return h(List, { title: "Certificates", label: "Host or service", columns: CERTIFICATE_COLUMNS,
    rows: cluster.certificates, query, empty: "No route has HTTPS." });
}

const FILE_COLUMNS = [
  { name: "Name", of: (row) => row.name },
  { name: "Kind", of: (row) => row.kind },
  { name: "Created", of: (row) => row.created, show: (row) => timeText(row.created) },
];
function Files({ cluster, query }) {
  const rows = useMemo(() => [...cluster.secrets.map((file) => ({ ...file, kind: "secret" })),
    ...cluster.configs.map((file) => ({ ...file, kind: "config" }))], [cluster]);
  return h(List, { title: "Secrets and configs", label: "Name", columns: FILE_COLUMNS, rows, query,
    empty: "There are no secrets or configs." });
}

// For the menu: the page's address, its title, its component, and the command that prints the same.
export const LIST_PAGES = [
  ["networks", "Networks", Networks, "network ls"],
  ["images", "Images", Images, "service ls"],
  ["volumes", "Volumes", Volumes, "volume ls"],
  ["certificates", "Certificates", Certificates, "certificate ls"],
  ["files", "Secrets and configs", Files, "secret ls"],
];
