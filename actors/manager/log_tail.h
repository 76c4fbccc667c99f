// StoredTail: reads the committed log for threads outside the actor system. Holds an index, nothing else.
#pragma once
#include <functional>
#include <memory>
#include <utility>

#include "actors/base/commit_signal.h"
#include "actors/ports/gateway.h"
#include "actors/ports/log_watch.h"

namespace skein {

class StoredTail final : public LogTail {
 public:
  // Returns a better refusal for a record that is not in the log.
  using Explain = std::function<Refusal(LogIndex, const Refusal&)>;

  StoredTail(std::shared_ptr<const EventLog> log, std::shared_ptr<const CommitSignal> signal, LogIndex from,
             Explain explain = {})
      : log_{std::move(log)},
        signal_{std::move(signal)},
        explain_{std::move(explain)},
        next_{from.value() == 0 ? LogIndex{1} : from} {}
  Result<std::vector<RecordPtr>> next(std::chrono::milliseconds wait) override;

 private:
  std::shared_ptr<const EventLog> log_;
  std::shared_ptr<const CommitSignal> signal_;
  Explain explain_;
  LogIndex next_;
};

// Every record's chain, from the first to `last`: how many were verified, or the refusal naming the index.
Result<std::uint64_t> verify_chain(const EventLog& log, LogIndex last, const LogWatch& watch = {});

}  // namespace skein
