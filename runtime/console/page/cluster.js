// The state of the cluster at a moment, or the present one as it changes.
import { Lost, load, setNodes, useEffect, useState, withQuery } from "./base.js";
import { setManagerTime } from "./moments.js";
import { changeAfter } from "./tabs.js";

// [service, node, state] of each task: the data has these numbers one after the other.
function rowsOf(numbers) {
  const rows = [];
  for (let i = 0; i < numbers.length; i += 3) rows.push(numbers.slice(i, i + 3));
  return rows;
}

// The cluster as of `at`; without it, as it is, again after each change.
export function useCluster(at) {
  const [state, set] = useState({});
  useEffect(() => {
    const abort = new AbortController();
    const { signal } = abort;
    const pause = (ms) => new Promise((done) => { setTimeout(done, ms); });
    const follow = async () => {
      while (!signal.aborted) {
        try {
          const began = performance.now();
          const cluster = await load(withQuery("data/cluster", { at, brief: 1 }), signal);
          const took = performance.now() - began;
          if (signal.aborted) return;
          setManagerTime(cluster.now);
          setNodes(cluster.nodes);
          const first = Date.parse(cluster.first) + 1;  // cut to milliseconds, it would be before that record
          set({ at, first, cluster: { ...cluster, tasks: rowsOf(cluster.tasks) } });
          if (at) return;
          await pause(4 * took);  // so that a large cluster that changes all the time does not keep the manager busy
          await changeAfter(cluster.index, signal);
          await pause(200);  // changes come in groups
        } catch (error) {
          if (signal.aborted) return;
          set((old) => ({ at, first: old.first, cluster: old.at === at ? old.cluster : undefined, error: error.message }));
          if (at && !(error instanceof Lost)) return;
          await pause(1000);
        }
      }
    };
    follow();
    return () => abort.abort();
  }, [at]);
  return state;
}
