// The volumes of services, with the nodes that have their data; and one cluster volume with its copies and snapshots.
import { Facts, Fragment, Link, Quiet, State, Title, Trouble, bytesText, groupBy, h, sortedBy, useData, useMemo, useTick, withQuery } from "./base.js";
import { inZone, timeText } from "./moments.js";
import { Problems } from "./problems.js";
import { List, Table, USED_BY } from "./table.js";

// A volume that is not the cluster's is where the log has placed it, else wherever a task of its services is.
function nodeVolumes(cluster, mounts, servicesOf) {
  const tasksOf = groupBy(cluster.tasks, (task) => cluster.services[task[0]].id);
  return [...groupBy(mounts, (mount) => mount.name)].map(([name, uses]) => {
    const nodes = uses.flatMap(({ homes, service }) =>
      (homes.length ? homes : (tasksOf.get(service) || []).map((task) => cluster.nodes[task[1]]?.name)));
    return { id: "node/" + name, name, driver: uses[0].driver, services: servicesOf(uses.map((use) => use.service)),
      nodes: [...new Set(nodes)].filter((node) => node), leftOn: [...new Set(uses.flatMap((use) => use.leftOn))].filter((node) => !nodes.includes(node)) };
  });
}

// -> {rows, isKnown, note, error}
export function useVolumes(cluster, at) {
  const { data, error } = useData(withQuery("data/volumes", { at }), `${cluster.index} ${useTick(at ? 0 : 15)}`);
  const rows = useMemo(() => {
    if (!data) return [];
    const byId = new Map(cluster.services.map((service) => [service.id, service]));
    const servicesOf = (ids) => sortedBy([...new Set(ids)].flatMap((id) => byId.get(id) ?? []), (service) => service.name);
    const shared = data.volumes.map((volume) => ({
      ...volume, driver: "skein", nodes: [volume.owner].filter((node) => node), isShared: true, services: servicesOf(volume.services),
    }));
    return [...shared, ...nodeVolumes(cluster, data.mounts.filter((mount) => byId.has(mount.service)), servicesOf)];
  }, [cluster, data]);
  return { rows, isKnown: Boolean(data), note: data?.note, error };
}

const backupText = (row) => (row.backupFailure ? `failed: ${row.backupFailure}` : row.backup ? timeText(row.backup) : "");
const nodesText = ({ nodes, movesTo }) => (nodes.length > 5 ? `${nodes.length} nodes` : nodes.join(", ")) + (movesTo ? `, moving to ${movesTo}` : "");

export const VOLUME_COLUMNS = [
  { name: "Name", of: (row) => row.name, show: (row) => (row.isShared ? h(Link, { to: "volume", id: row.id }, row.name) : row.name) },
  { name: "Driver", of: (row) => row.driver },
  { name: "Data on", of: (row) => nodesText(row) || (row.isShared ? "no node yet" : "unknown") },
  { name: "Earlier data left on", of: (row) => (row.leftOn || []).join(", "), optional: true },
  { name: "Copies on", of: (row) => (row.copies || []).map((copy) => copy.node).join(", "), optional: true },
  { name: "Size", of: (row) => row.used ?? -1, show: (row) => row.used > 0 && bytesText(row.used), number: true, optional: true },
  { name: "Backup", of: backupText, optional: true },
  USED_BY,
  { name: "Problem", of: (row) => row.problem || "", optional: true },
];

export function Volumes({ cluster, at, query }) {
  const { rows, isKnown, note, error } = useVolumes(cluster, at);
  return h(List, { title: "Volumes", label: "Name, node or service", query, columns: VOLUME_COLUMNS, rows,
    empty: isKnown ? "There are no cluster volumes, and no service mounts a named volume." : "" },
  h(Trouble, { error }), note && h("p", { className: "warning" }, note));
}

const COPY_COLUMNS = [
  { name: "Node", of: (row) => row.node },
  { name: "State", of: (row) => row.state || "", show: (row) => row.state && h(State, { value: row.state }), optional: true },
  { name: "Has the data of", of: (row) => row.dataAt || "", show: (row) => row.dataAt && timeText(row.dataAt), optional: true },
  { name: "Error", of: (row) => row.error || "", optional: true },
];
const SNAPSHOT_COLUMNS = [
  { name: "Snapshot", of: (row) => row.number },
  { name: "Kind", of: (row) => row.kind },
  { name: "Taken", of: (row) => row.taken || "", show: (row) => (row.taken ? timeText(row.taken) : "not yet") },
  { name: "Node", of: (row) => row.node },
];

export function Volume({ cluster, status, at, id }) {
  const { rows, isKnown, note, error } = useVolumes(cluster, at);
  const volume = rows.find((row) => row.isShared && (row.id === id || row.name === id));
  if (!volume) return h(Fragment, null, h(Trouble, { error }), isKnown && h(Quiet, null, "There is no such cluster volume at this moment."));
  return h(Fragment, null, h(Title, { kind: "Cluster volume" }, volume.name), note && h("p", { className: "warning" }, note),
    h(Problems, { problems: status.problems?.filter((problem) => problem.id === volume.id), cluster, at }),
    h(Facts, { of: {
      "Data on": h(Link, { to: "why", id: "volume/" + volume.id, title: "Why" }, nodesText(volume) || "no node yet"), Availability: volume.availability, Size: volume.used > 0 && `${bytesText(volume.used)} of ${bytesText(volume.size)}`,
      "Used by": USED_BY.show(volume), Backup: backupText(volume), Problem: inZone(volume.problem || ""),
    } }),
    h("h2", null, "Copies"), h(Table, { columns: COPY_COLUMNS, rows: volume.copies, empty: "No other node has a copy." }),
    h("h2", null, "Snapshots"), h(Table, { columns: SNAPSHOT_COLUMNS, rows: volume.snapshots, order: { column: "Snapshot", down: true }, empty: "There are none." }));
}
