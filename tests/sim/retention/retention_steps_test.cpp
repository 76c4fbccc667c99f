// The steps of a retention on one log, interrupted at every write.
#include "actors/manager/retention/retention_steps.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "actors/manager/past/log_replay.h"
#include "actors/manager/retention/archive_replay.h"
#include "events/domain/log_retention.h"
#include "events/domain/settings.h"
#include "events/store/journaled_log.h"
#include "events/store/log_beginning.h"
#include "events/store/memory_log.h"
#include "events/store/snapshot_retention.h"
#include "events/views/digest_sum.h"
#include "tests/support/history.h"
#include "tests/support/scratch_directory.h"

namespace skein {
namespace {

using StepKind = RetentionStep::Kind;

// Refuses all writes after a number of them, as if its process had ended. Drops records in several commits.
class InterruptedLog final : public MemoryLog {
 public:
  Result<void> save_snapshot(LogIndex index, std::string_view bytes) override {
    return may_write() ? MemoryLog::save_snapshot(index, bytes) : ended();
  }
  Result<void> drop_snapshot(LogIndex index) override {
    return may_write() ? MemoryLog::drop_snapshot(index) : ended();
  }
  Result<void> drop_before(LogIndex end) override {
    while (first() < end) {
      if (!may_write()) return ended();
      CHECK(MemoryLog::drop_before(std::min(end, LogIndex{first().value() + 23})));
    }
    return {};
  }
  int writes_left = 1'000'000;

 private:
  bool may_write() { return writes_left-- > 0; }
  static Refusal ended() { return {Errc::fault, "the process has ended"}; }
};

// One manager, which decides by itself.
class RetainedLog {
 public:
  RetainedLog(std::shared_ptr<EventLog> log, std::shared_ptr<SegmentStore> segments, const RetentionRules& rules) {
    const auto past = std::make_shared<PastReader>(PastReader::Parts{log, segments, [log] { return log->last(); }});
    parts = {"node1", rules, std::move(log), std::move(segments), past, {}};
    cluster.set_id("cluster1");
  }

  void write(std::uint64_t records, std::uint64_t snapshot_every, std::size_t events_max) {
    History history{7};
    AppendGroup group;
    View view;
    for (std::string previous = chain_start(); view.index().value() < records; previous = view.record_digest()) {
      Record record = history.next(events_max);
      record.clear_digest();
      record.set_digest(chain_digest(previous, record));
      view.apply(record);
      digests.push_back(view.digest_without_commands());
      group.records.push_back(std::make_shared<const Record>(std::move(record)));
      if (view.index().value() % snapshot_every == 0) CHECK(save_snapshot(*parts.log, view.to_snapshot()));
    }
    CHECK(parts.log->append(group));
    live_digest = view.state_digest();
    facts.now = {view.time().ns + 3600 * kSecondNs};
  }
  void set(const std::string& name, const std::string& value) {
    SettingChanged changed;
    changed.set_name(name);
    changed.set_value(value);
    settings::evolve(*cluster.mutable_spec(), changed);
  }
  Result<void> run() {
    facts.committed = parts.log->last();
    facts.decides = true;
    for (int steps = 0; steps < 1000; ++steps) {
      facts.cluster = std::make_shared<const Cluster>(cluster);
      const Result<RetentionStep> step = prepare_retention(parts, facts);
      if (!step) return step.refusal();
      if (step->kind == StepKind::rest) return {};
      if (step->kind == StepKind::propose) {
        log_retention::evolve(cluster, step->proposal);
        continue;
      }
      if (step->kind != StepKind::move) return Refusal{Errc::unavailable, "it needs another manager"};
      if (Result<void> moved = move_beginning(parts, *step, cluster.dropped()); !moved) return moved;
      facts.moved_to = step->to;
    }
    return Refusal{Errc::fault, "it does not end"};
  }
  void expect_past_from(std::uint64_t first, std::uint64_t every) const {
    for (std::uint64_t index = first; index <= digests.size(); index += every) {
      const Result<View> view = parts.past->view_at(LogIndex{index});
      ASSERT_TRUE(view) << index << ": " << view.refusal().text;
      EXPECT_TRUE(view->digest_without_commands() == digests[index - 1]) << index;
    }
    const Result<Replayed> replayed = replay_all(*parts.log, parts.log->last());
    ASSERT_TRUE(replayed) << replayed.refusal().text;
    EXPECT_EQ(replayed->digest, live_digest);
  }

  RetentionParts parts;
  RetentionFacts facts;
  Cluster cluster;
  std::vector<DigestSum> digests;  // after each record
  std::string live_digest;
};

constexpr RetentionRules kSmallRules{.span = 32, .spans_at_once = 2, .spans_per_state = 2, .kept_min = 50};

TEST(RetentionSteps, ACrashAtAnyWriteLosesNoRecordAndNoState) {
  const ScratchDirectory archive;
  bool interrupted = true;
  for (int writes = 0; interrupted; ++writes) {
    SCOPED_TRACE(writes);
    ASSERT_LT(writes, 1000);
    const auto log = std::make_shared<InterruptedLog>();
    RetainedLog manager{log, nullptr, kSmallRules};
    manager.write(200, 20, 4);
    manager.set("log.keep-age", "1s");
    if (writes % 4 == 0) manager.set("log.archive", archive.path());
    log->writes_left = writes;
    interrupted = !manager.run();
    EXPECT_TRUE(interrupted || writes > 0);
    log->writes_left = 1'000'000;
    manager.facts.moved_to = {};
    ASSERT_TRUE(drop_superfluous_snapshots(*log, 0));
    manager.expect_past_from(manager.cluster.dropped().last_index(), 31);
    const Result<void> resumed = manager.run();
    ASSERT_TRUE(resumed) << resumed.refusal().text;
    EXPECT_EQ(log->first(), LogIndex{129});
    EXPECT_EQ(log->snapshots()->front(), LogIndex{128});
    manager.expect_past_from(128, 31);
  }
  const Result<ArchiveReplay> replayed = replay_archive(**ArchivedLog::open(archive.path()), {});
  ASSERT_TRUE(replayed) << replayed.refusal().text;
  EXPECT_EQ(replayed->records, 128U);
  EXPECT_EQ(replayed->states, 1U);
}

TEST(RetentionSteps, NothingIsDecidedWhileTheArchiveFails) {
  const ScratchDirectory scratch;
  RetainedLog manager{std::make_shared<MemoryLog>(), nullptr, kSmallRules};
  manager.write(200, 20, 2);
  manager.set("log.keep-age", "1s");
  manager.set("log.archive", scratch.path("missing"));
  EXPECT_THAT(manager.run().refusal().text, testing::HasSubstr("missing"));
  EXPECT_FALSE(manager.cluster.has_dropped());
  EXPECT_EQ(manager.parts.log->first(), LogIndex{1});
}

TEST(RetentionSteps, RecordsThatDifferFromTheDecisionAreKept) {
  RetainedLog manager{std::make_shared<MemoryLog>(), nullptr, kSmallRules};
  manager.write(200, 20, 2);
  manager.cluster.mutable_dropped()->set_last_index(64);
  EXPECT_THAT(manager.run().refusal().text, testing::HasSubstr("not those that the leader has dropped"));
  EXPECT_EQ(manager.parts.log->first(), LogIndex{1});
}

TEST(RetentionSteps, ASizeIsReachedOnDiskAndNotMuchMoreIsDropped) {
  const ScratchDirectory scratch;
  const DataKey key = DataKey::random();
  std::shared_ptr<EventLog> log =
      *JournaledLog::open({.directory = scratch.path("log"), .data_key_file = {}, .data_key = key});
  const std::shared_ptr<SegmentStore> segments = *SegmentStore::open(scratch.path("history"), key);
  RetainedLog manager{log, segments, {.kept_min = 100}};
  manager.write(6 * kSegmentRecords + 200, 1'000'000, 1);
  manager.facts.committed = log->last();
  const LogStatus before = log_status_of(manager.parts, manager.facts);
  EXPECT_EQ(before.records(), log->last().value());
  EXPECT_GT(before.file_bytes(), before.used_bytes());
  const std::uint64_t limit = before.used_bytes() * 3 / 4 / 1024;
  manager.set("log.keep-size", std::to_string(limit) + "KiB");
  ASSERT_TRUE(manager.run());
  const LogStatus after = log_status_of(manager.parts, manager.facts);
  EXPECT_LE(after.used_bytes(), limit * 1024);
  EXPECT_GE(after.used_bytes(), limit * 1024 - before.used_bytes() / 5);
  EXPECT_TRUE(*segments->begins_after(log->base().index));
  manager.expect_past_from(log->base().index.value(), 3001);
}

}  // namespace
}  // namespace skein
