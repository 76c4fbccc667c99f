#include "runtime/api/streams/container_notices.h"

#include <string_view>
#include "events/base/clock.h"

#include "runtime/api/json/containers/container_json.h"

namespace skein {
namespace {

bool has_ended(const ContainerRecord& container) { return !container.running && container.finished.ns != 0; }

// A container may have ended before it was seen running, so its start time is compared.
bool started_since(const ContainerRecord* before, const ContainerRecord& after) {
  return after.started.ns != 0 && (before == nullptr || before->started != after.started);
}

Health health_of(const ContainerRecord* container) {
  return container != nullptr && container->health ? container->health->health : Health::starting;
}

void put_mounts(const ContainerRecord& container, const char* action, std::int64_t at_ns, std::vector<Notice>& into) {
  for (const Mount& mount : container.mounts) {
    if (mount.type() != Mount::VOLUME) continue;
    std::map<std::string, std::string> more{{"container", container.id}};
    if (!mount.volume_driver().empty()) more.emplace("driver", mount.volume_driver());
    if (std::string_view{action} == "mount")
      more.insert({{"destination", mount.target()},
                   {"propagation", mount.propagation()},
                   {"read/write", mount.read_only() ? "false" : "true"}});
    into.push_back(volume_notice(mount.source(), action, at_ns, std::move(more)));
  }
}

void put_end(const ContainerRecord& container, std::vector<Notice>& into) {
  const std::int64_t at_ns = container.finished.ns;
  if (container.oom_killed) into.push_back(container_notice(container, "oom", at_ns));
  into.push_back(container_notice(container, "die", at_ns,
                                  {{"exitCode", std::to_string(container.exit_code)},
                                   {"execDuration", std::to_string((at_ns - container.started.ns) / kSecondNs)}}));
  put_mounts(container, "unmount", at_ns, into);
}

}  // namespace

Notice container_notice(const ContainerRecord& container, std::string action, std::int64_t at_ns,
                        std::map<std::string, std::string> more) {
  more.merge(container_labels(container));
  more.insert_or_assign("image", container.image);
  more.insert_or_assign("name", container.name);
  return {"container", std::move(action), container.id, std::move(more), false, at_ns};
}

Notice volume_notice(const std::string& name, std::string action, std::int64_t at_ns,
                     std::map<std::string, std::string> more) {
  more.emplace("driver", "local");
  return {"volume", std::move(action), name, std::move(more), false, at_ns};
}

Notice image_notice(const std::string& id, const std::string& name, std::string action, std::int64_t at_ns) {
  return {"image", std::move(action), id, {{"name", name}}, false, at_ns};
}

bool has_started(const ContainerRecord* before, const ContainerRecord* after) {
  return after != nullptr && started_since(before, *after);
}

bool has_ended(const ContainerRecord* before, const ContainerRecord* after) {
  const bool ran = has_started(before, after) || (before != nullptr && before->running);
  return after != nullptr && ran && has_ended(*after);
}

std::vector<Notice> container_notices(const ContainerRecord* before, const ContainerRecord* after, WallTime now) {
  std::vector<Notice> out;
  if (after == nullptr) {
    out.push_back(container_notice(*before, "destroy", now.ns));
    return out;
  }
  if (before == nullptr) out.push_back(container_notice(*after, "create", after->created.ns));
  const bool started = started_since(before, *after);
  if (started) put_mounts(*after, "mount", after->started.ns, out);
  if (started) out.push_back(container_notice(*after, "start", after->started.ns));
  const bool ran = started || (before != nullptr && before->running);
  if (ran && has_ended(*after)) put_end(*after, out);
  if (after->running && health_of(before) != health_of(after))
    out.push_back(container_notice(*after, "health_status: " + health_word(health_of(after)), now.ns));
  return out;
}

}  // namespace skein
