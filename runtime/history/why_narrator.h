// Narrator: puts causes into words, and collects the records that it has used as the steps of an explanation.
//
// A person is named only from the record that a stated cause leads to. One thread; blocks, because it reads the log.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "events/proto/why.pb.h"
#include "runtime/history/why_facts.h"

namespace skein {

class Narrator {
 public:
  explicit Narrator(LogFacts& facts) : facts_{facts} {}
  LogFacts& facts() { return facts_; }

  // Sentences call this object "it".
  void set_subject(std::string id) { subject_ = std::move(id); }
  // "root drained node2 at 2026-01-02 14:02:11Z (ticket 4711)". Empty if the cause is not known.
  std::string clause(const FoundCause& cause);
  // The same, and the cause becomes that of the explanation, unless it has one.
  std::string main_clause(const FoundCause& cause);
  // The same for what `record` did to the object.
  std::string deed(const Record& record, const std::string& id, Cause::Kind kind = Cause::UNKNOWN);

  // One step for each event; the first text stays.
  control::ExplainedStep& add_step(const Record& record, const Event& event, std::string text);
  void add_end_of_task(const Record& record, const KnownTask& known);  // with what is known of a failure
  void add_note(std::string text);

  control::Explanation finish(std::string sentence);
  const std::set<std::uint64_t>& causes() const { return causes_; }  // records that clauses have named

 private:
  FoundCause original_of(FoundCause cause);
  std::string clause_without_record(const FoundCause& cause);
  std::string end_clause(const Record& record, const std::string& task_id);
  std::string room_clause(const Record& record);
  std::string dependency_clause(const FoundCause& cause);
  std::string noun(const Record& record, const Event& event, bool may_be_pronoun);
  std::string action(const Record& record, const Event& event, Cause::Kind kind, const std::string& noun);
  std::string node_action(const Record& record, const Event& event, const std::string& noun);
  std::string revert_action(const Origin& origin);
  RecordPtr signal_before(const Record& end, const std::string& task_id);

  LogFacts& facts_;
  std::string subject_;
  std::map<std::pair<std::uint64_t, int>, control::ExplainedStep> steps_;  // by record, then kind of event
  std::set<std::uint64_t> causes_;
  control::Explanation explanation_;
  int depth_ = 0;  // of clause()
};

// "failed on node2", and " (task: non-zero exit (1))": what a task's last status says.
struct EndWords {
  std::string verb, detail;
};
EndWords end_words(const TaskStatus& status, const std::string& node_name);
std::string time_words(std::int64_t at_ns);      // "2026-01-02 14:02:11Z"
std::string person_words(const Origin& origin);  // "alice", "alice as root"
std::string reason_words(const Origin& origin);  // " (ticket 4711)", or nothing

}  // namespace skein
