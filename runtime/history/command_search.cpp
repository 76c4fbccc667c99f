#include "runtime/history/command_search.h"

#include <fmt/format.h>

#include <map>
#include <memory>
#include <utility>

#include "events/base/text_encoding.h"
#include "runtime/history/record_stream.h"

namespace skein {

Result<Record> find_command(const ReadBatches& subscribe, const std::string& typed) {
  constexpr std::size_t kQuotedMax = 64;
  if (typed.empty()) return invalid("the id of a command is empty");
  control::SubscribeRequest request;
  request.add_filter("command=" + typed);
  std::map<std::string, Record> found;  // by id
  const auto done = subscribe(request, [&](const control::RecordBatch& batch) {
    for (const Record& record : batch.records()) found[record.origin().command_id()] = record;
    return true;
  });
  if (!done) return done.refusal();
  if (const auto exact = found.find(typed); exact != found.end()) return std::move(exact->second);
  if (found.size() == 1) return std::move(found.begin()->second);
  const std::string quoted = bounded_text(typed, kQuotedMax);
  if (found.empty())
    return invalid("the log has no command \"" + quoted + "\"; \"skein log report\" lists commands with their ids");
  return invalid(fmt::format("command {} is ambiguous ({} matches found)", quoted, found.size()));
}

Result<RecordPtr> find_command(Gateway& gateway, const std::string& typed) {
  const auto subscribe = [&gateway](const control::SubscribeRequest& request, const auto& take) {
    return stream_batches(gateway, request, {take, [] { return false; }});
  };
  Result<Record> record = find_command(subscribe, typed);
  if (!record) return record.refusal();
  return RecordPtr{std::make_shared<const Record>(*std::move(record))};
}

}  // namespace skein
