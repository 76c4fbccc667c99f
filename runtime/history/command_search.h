// Finds the record of a command by its id, as `skein log tail` prints it. Any thread; blocks while the log is read.
#pragma once
#include <functional>
#include <string>

#include "actors/ports/gateway.h"
#include "events/proto/control.pb.h"

namespace skein {

// `typed` is the id, or a unique prefix of at least kIdPrefix characters of an id that Skein has made. If an id was
// used again after it was forgotten, the newest record is returned. invalid: there is no such command, or several.
Result<RecordPtr> find_command(Gateway& gateway, const std::string& typed);

// The same for a client, which reads the log by Subscribe.
using ReadBatches = std::function<Result<void>(const control::SubscribeRequest&,
                                               const std::function<bool(const control::RecordBatch&)>&)>;
Result<Record> find_command(const ReadBatches& subscribe, const std::string& typed);

}  // namespace skein
