// Which services use a secret, a config or a network.
import { sortedBy, useData, useMemo, withQuery } from "./base.js";

// -> {uses: [{service, kind, names}], error}; `uses` is undefined until it is known. A use means the first of its names
// that exists.
export function useUses(cluster, at) {
  const { data, error } = useData(withQuery("data/uses", { at }), cluster.index);
  const uses = useMemo(() => {
    const services = new Map(cluster.services.map((service) => [service.id, service]));
    return data && sortedBy(data.filter((use) => services.has(use.service)).map((use) => ({ ...use, service: services.get(use.service) })),
      (use) => use.service.name);
  }, [cluster, data]);
  return { uses, error };
}

// `objects` of one kind, each with `services`.
export function withUsers(objects, kind, uses) {
  if (!uses) return objects;
  const users = new Map();
  for (const { id, name } of objects) {
    const services = new Set();
    users.set(id, services).set(name, services);
  }
  for (const use of uses) if (use.kind === kind) users.get(use.names.find((name) => users.has(name)))?.add(use.service);
  return objects.map((object) => ({ ...object, services: [...users.get(object.id)] }));
}
