#include "actors/plan/service/dirty.h"

#include <utility>

#include "events/domain/service.h"
#include "events/domain/service_dirty.h"
#include "events/domain/spec/skein_labels.h"

namespace skein::plan {

Dirty::Dirty(const Service& service, FindNode find_node, SpecVerdicts* kept)
    : service_{service},
      find_node_{std::move(find_node)},
      constraints_{service.spec().task().placement()},
      kept_{kept} {}

Dirty::Verdict Dirty::judge(const SpecVersion& spec) const {
  SpecVerdicts& verdicts = kept_ != nullptr ? *kept_ : own_;
  const auto [known, fresh] = verdicts.known.try_emplace({spec.version(), service_.spec_version()}, Verdict::clean);
  if (fresh && tasks_dirty(spec, service_))
    known->second = only_placement_differs(spec, service_) ? Verdict::placement : Verdict::dirty;
  return known->second;
}

bool Dirty::operator()(const TaskWithSpec& entry) const {
  if (entry.spec->version() == service_.spec_version() || service::is_job(service_.spec())) return false;
  const bool is_waiting = entry.task->status().state() <= TASK_PENDING && live(*entry.task);
  if (is_waiting && service::depends_on(entry.spec->spec()) != service::depends_on(service_.spec())) return true;
  const Verdict verdict = judge(*entry.spec);
  if (verdict != Verdict::placement) return verdict == Verdict::dirty;
  if (is_waiting) return true;
  const Node* node = entry.task->node_id().empty() ? nullptr : find_node_(entry.task->node_id());
  return node == nullptr || !fits(*node);
}

}  // namespace skein::plan
