#include "actors/manager/payload_sweep.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "events/base/id_map.h"
#include "events/domain/payload_refs.h"

namespace skein {

PayloadSweep::PayloadSweep(const View& view)
    : index_{view.index()}, term_{view.term()}, cluster_{view.joined_cluster()}, specs_{view.specs()} {
  for (const AggregateRow& row : aggregate_rows())
    std::ranges::move(view.objects(row.kind), std::back_inserter(objects_));
}

Result<std::size_t> PayloadSweep::run(EventLog& log) const {
  if (!cluster_ || log.hard_state().term != term_ || log.first() > next(index_)) return std::size_t{0};
  const auto stored = log.payload_digests();
  if (!stored) return stored.refusal();
  IdSet unnamed{stored->begin(), stored->end()};
  const auto keep = [&unnamed](const std::vector<std::string>& digests) {
    for (const std::string& digest : digests) unnamed.erase(digest);
  };
  keep(payloads_in_part(*cluster_));
  for (const Object& object : objects_) keep(payloads_in_part(object.message()));
  for (const SpecPtr& spec : specs_) keep(payloads_in_part(*spec));
  for (LogIndex from = next(index_); !unnamed.empty() && from <= log.last();) {
    Result<std::size_t> count = log.scan(from, {}, {[&](const Record& record) { keep(payloads_in(record)); }});
    if (!count || *count == 0) return count;
    from = LogIndex{from.value() + *count};
  }
  for (const std::string& digest : unnamed)
    if (const Result<void> erased = log.erase_payload(digest); !erased) return erased.refusal();
  return unnamed.size();
}

}  // namespace skein
