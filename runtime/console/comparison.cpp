#include "runtime/console/comparison.h"

#include <variant>

#include "runtime/api/json/change_json.h"
#include "runtime/control/spec_diff.h"

namespace skein {
namespace {

void put_compared_moment(const Moment& moment, control::Moment& into) {
  if (const auto* index = std::get_if<LogIndex>(&moment)) return into.set_index(index->value());
  into.set_time_ns(std::get<WallTime>(moment).ns);
}

}  // namespace

Result<Json> comparison(Gateway& gateway, const std::optional<Moment>& from, const std::optional<Moment>& to,
                        const std::optional<std::string>& value_key) {
  control::DiffRequest request;
  if (from) put_compared_moment(*from, *request.mutable_from());
  if (to) put_compared_moment(*to, *request.mutable_to());
  const Result<ChangeReport> report = diff_specs({gateway, value_key, {}}, request);
  if (!report) return report.refusal();
  return changes_to_json(*report);
}

}  // namespace skein
