// The executor's steps that only standalone containers have: new processes, another spec, the state of restarts.
#include <spdlog/spdlog.h>
#include <unistd.h>
#include <csignal>

#include "events/base/files.h"
#include "runtime/attempts/caught.h"
#include "runtime/containers/container_cgroups.h"
#include "runtime/containers/executor_core.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/containers/oci/etc_files.h"
#include "runtime/containers/oci/run_options.h"
#include "runtime/containers/standalone_limits.h"

namespace skein {

void CrunExecutor::Core::renew(PrepareRequest request, Done done) {
  const auto task = request.task->id();
  lanes_.post(task, [this, request = std::move(request), done = std::move(done)](const Turn&) {
    done(caught([&] { return renew_now(request); }));
  });
}

// Its volumes are by now named in the record, those without a name of their own, too.
Result<ContainerInfo> CrunExecutor::Core::renew_now(PrepareRequest request) {
  const auto old = table_.get(request.task->id());
  if (!old) return Refusal{Errc::not_found, "No such container: " + request.task->id()};
  if (old->phase != Phase::ended) return old->info();
  if (old->record.is_partial) return Refusal{Errc::conflict, old->record.set_aside};
  const auto image = options_.images->find(old->record.image_id);
  if (!image) return image.refusal();
  edit_task(request, [&](AssignedTask& task) {
    task.mutable_spec()->mutable_container()->mutable_mounts()->Assign(old->record.mounts.begin(),
                                                                       old->record.mounts.end());
  });
  crun_.remove(old->record.id);
  cgroups_of(old->record, cgroups_).remove(old->record.id);
  unmount_root(old->dir);
  unmount_sources(old->dir);
  ::unlink((old->dir + "/" + old->record.id).c_str());  // the exit code
  Container container;
  container.record.id = old->record.id;
  container.record.created = old->record.created;
  container.record.restart = old->record.restart;
  container.record.ran_before = old->record.ran_before || old->record.started.ns != 0;
  container.record.log_path = old->record.log_path;
  container.record.mounts = old->record.mounts;
  container.dir = old->dir;
  auto made = make_in_place(request, *image, container, true);
  if (!made) {
    table_.put_loaded(*old);
    return made;
  }
  container.anonymous_volumes = old->anonymous_volumes;
  container.record.working_dir = old->record.working_dir;
  if (old->record.shm_bytes == 0) {  // a container of an earlier release is shown as it was
    container.record.shm_bytes = 0;
    container.record.default_ulimits.clear();
  }
  if (!old->record.set_aside.empty()) attempts().forget(container_subject(old->record.id));
  Result<void> saved = save_task(container);
  if (saved) saved = table_.put(container);
  if (!saved) {  // a refused container has no processes
    signal_process(container.init, SIGKILL);
    wait_for_end(container);
    crun_.remove(container.record.id);
    close_output(container);
    release_volumes(container);
    (void)table_.put(*old);
    return saved.refusal();
  }
  update_links_to(container.record);
  return made;
}

void CrunExecutor::Core::rewire(PrepareRequest request, Done done) {
  const auto task = request.task->id();
  lanes_.post(task, [this, request = std::move(request), done = std::move(done)](const Turn&) {
    done(caught([&] { return rewire_now(request); }));
  });
}

Result<ContainerInfo> CrunExecutor::Core::rewire_now(const PrepareRequest& request) {
  auto container = table_.get(request.task->id());
  if (!container) return Refusal{Errc::not_found, "No such container: " + request.task->id()};
  PrepareRequest before;
  before.task = container->record.task;
  before.standalone = container->record.standalone;
  before.address = container->record.address;
  if (auto changed = change_names(before, request, container->record.hostname, container->dir); !changed)
    return changed.refusal();
  set_spec(container->record, *request.standalone);
  container->record.address = request.address;
  if (auto written = change_resolv_conf(before, request, options_.defaults.dns, container->dir); !written)
    return written.refusal();
  if (auto saved = save_task(*container); !saved) return saved.refusal();
  if (auto saved = table_.put(*container); !saved) return saved.refusal();
  return container->info();
}

void CrunExecutor::Core::change(StandaloneSpec spec, Done done) {
  const std::string task = spec.common.id();
  lanes_.post(task, [this, spec = std::move(spec), done = std::move(done)](const Turn&) {
    done(caught([&] { return change_now(spec); }));
  });
}

Result<ContainerInfo> CrunExecutor::Core::change_now(const StandaloneSpec& spec) {
  auto container = table_.get(spec.common.id());
  if (!container) return Refusal{Errc::not_found, "No such container: " + spec.common.id()};
  if (auto there = check_processors(spec); !there) return there.refusal();
  if (container->phase == Phase::running) {
    const std::string file = container->dir + "/limits.json";
    const std::string limits = changeable_limits(spec, cgroups_.swap_accounting()).dump();
    if (auto written = replace_file(file, limits, Flush::none); !written) return written.refusal();
    if (auto told = crun_.update(container->record.id, file); !told) return told.refusal();
    for (const std::string& controller : lifted_limits(spec))
      cgroups_of(container->record, cgroups_).lift_limit(container->record.id, controller);
  }
  set_spec(container->record, spec);
  if (auto saved = save_task(*container); !saved) return saved.refusal();
  if (auto saved = table_.put(*container); !saved) return saved.refusal();
  return container->info();
}

void CrunExecutor::Core::after_earlier_calls(const std::string& task, std::function<void()> work) {
  lanes_.post(task, [work = std::move(work)](const Turn&) { work(); });
}

void CrunExecutor::Core::set_restart(const std::string& task, const RestartState& state, std::function<void()> done) {
  after_earlier_calls(task, [this, task, state, done = std::move(done)] {
    table_.set_restart(task, state);
    done();
  });
}

void CrunExecutor::Core::fail_start(const std::string& task, const std::string& why, std::function<void()> done) {
  after_earlier_calls(task, [this, task, why, done = std::move(done)] {
    if (auto container = table_.get(task); container && container->phase == Phase::ended) {
      container->record.error = why;
      container->record.exit_code = kStartFailedExitCode;
      (void)table_.put(*container);  // the caller has the reason, too
    }
    done();
  });
}

// Its former address may belong to another container by now. Each hosts file is rewritten in its container's lane.
void CrunExecutor::Core::update_links_to(const ContainerRecord& target) {
  std::string address;
  for (const TaskNetwork& network : target.task->networks())
    if (network.network_id() == kBridgeNetwork && !network.addresses().empty()) address = network.addresses(0);
  if (address.empty()) return;
  address = address.substr(0, address.find('/'));
  for (const Container& other : table_.all()) {
    if (!other.has_processes() || !is_on_bridge(other.record)) continue;
    for (const ContainerLink& link : other.record.standalone->links) {
      const Result<ContainerRecord> linked = table_.find(link.container);
      if (!linked || linked->id != target.id) continue;
      after_earlier_calls(other.record.task_id, [alias = link.alias, address, dir = other.dir, id = other.record.id] {
        if (auto changed = change_link(alias, address, dir); !changed)
          spdlog::warn("containers: link not updated container={} error={:?}", id, changed.refusal().text);
      });
    }
  }
}

}  // namespace skein
