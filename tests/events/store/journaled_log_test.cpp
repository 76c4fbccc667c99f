// What only the log with a journal in front promises: what lies where, and that a crash at any moment loses nothing.
#include "events/store/journaled_log.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <functional>
#include <map>
#include <random>
#include <set>
#include <thread>

#include "events/store/chain.h"
#include "tests/events/store/store_fixture.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

class JournaledLogTest : public testing::Test {
 protected:
  // The disk as it is now, as a crash would leave it; the key beside it.
  std::unique_ptr<ScratchDirectory> crashed() const {
    auto copy = std::make_unique<ScratchDirectory>();
    fs::copy(directory.path("log"), copy->path("log"));
    fs::copy(directory.path("data.key"), copy->path("data.key"));
    return copy;
  }
  std::string store_bytes() const { return file_bytes(directory.path("log/data.mdb")); }
  std::string journal_bytes() const { return file_bytes(directory.path("log/journal")); }

  const ScratchDirectory directory;
  std::unique_ptr<JournaledLog> log = open_journaled(directory);
  RecordMaker maker;
};

TEST_F(JournaledLogTest, AnAppendWritesToTheJournalAlone) {
  ASSERT_TRUE(log->append({}));  // the first one tells the store of the journal
  const std::string store = store_bytes();
  AppendGroup group = group_of(maker.make_many(3));
  group.hard_state = HardState{Term{1}, "a peer's name", LogIndex{2}, "members"};
  ASSERT_TRUE(log->append(group));
  EXPECT_TRUE(store_bytes() == store);
  EXPECT_EQ(read_all(*log).size(), 3u);
  const std::string journal = journal_bytes();
  for (const char* text : {"xxxxxxxx", "a peer's name", "task1", "root (uid"})
    EXPECT_EQ(journal.find(text), std::string::npos) << text;
}

TEST_F(JournaledLogTest, ACrashLosesNothingThatWasAppended) {
  HardState hard_state{Term{1}, "peer", LogIndex{0}, "members"};
  for (int round = 0; round < 12; ++round) {
    AppendGroup group = group_of(maker.make_many(round % 4));
    if (round % 3 == 0) hard_state.commit = maker.last().index;
    if (round % 3 == 0) group.hard_state = hard_state;
    ASSERT_TRUE(log->append(group));
    if (round == 7) log->settle();
    const auto after = crashed();
    const auto back = open_journaled(*after);
    EXPECT_EQ(back->last(), maker.last().index);
    EXPECT_EQ(back->last_digest(), maker.last().digest);
    EXPECT_EQ(read_all(*back).size(), maker.last().index.value());
    EXPECT_EQ(back->hard_state(), hard_state);
  }
}

class JournaledPayloadTest : public JournaledLogTest {
 protected:
  static std::string append_payload(JournaledLog& into, RecordMaker& records, const std::string& data) {
    AppendGroup group = group_of({records.make()});
    group.payloads = {payload_of("salt", data)};
    EXPECT_TRUE(into.append(group));
    return group.payloads[0].digest();
  }
  // The pieces of 64 bytes that an append of this payload has written to the journal, without its padding.
  std::vector<std::string> written_for(const std::string& data, std::string& digest) {
    const std::string before = journal_bytes();
    digest = append_payload(*log, maker, data);
    const std::string after = journal_bytes(), zeros(64, '\0');
    std::vector<std::string> pieces;
    for (std::size_t at = 0; at < after.size(); at += 64)
      if (after.compare(at, 64, before, at, 64) != 0 && after.compare(at, 64, zeros) != 0)
        pieces.push_back(after.substr(at, 64));
    return pieces;
  }
  static std::size_t count_in(const ScratchDirectory& where, const std::vector<std::string>& pieces) {
    const std::string journal = file_bytes(where.path("log/journal"));
    std::set<std::string_view> there;
    for (std::size_t at = 0; at < journal.size(); at += 64) there.insert(std::string_view{journal}.substr(at, 64));
    return static_cast<std::size_t>(
        std::ranges::count_if(pieces, [&](const auto& one) { return there.contains(one); }));
  }

  const std::string first = append_payload(*log, maker, "first");
};

TEST_F(JournaledPayloadTest, AllButTheFirstTakeOneWriteAndSurviveACrash) {
  const std::string store = store_bytes(), keys = file_bytes(directory.path("log/payload.keys"));
  EXPECT_NE(store.find("skein log 5\n"), std::string::npos) << "release 0.2 could not read this journal";
  const std::string digest = append_payload(*log, maker, "a secret text");
  EXPECT_TRUE(store_bytes() == store && file_bytes(directory.path("log/payload.keys")) == keys);
  EXPECT_EQ(journal_bytes().find("a secret text"), std::string::npos);
  EXPECT_EQ(log->payload(digest)->data(), "a secret text");
  const auto after = crashed();
  EXPECT_EQ(open_journaled(*after)->payload(digest)->data(), "a secret text");
  EXPECT_EQ(open_lmdb(*after)->payload(digest)->data(), "a secret text");
  EXPECT_EQ(open_lmdb(*after)->payload(first)->data(), "first");
}

// Each record ends the need for one payload, which is then erased.
TEST_F(JournaledPayloadTest, ACopyHasThePayloadsThatItsRecordsStillNeed) {
  AppendGroup stored = group_of({maker.make()});
  for (int n = 0; n < 2000; ++n) stored.payloads.push_back(payload_of("salt", std::to_string(n)));
  ASSERT_TRUE(log->append(stored));
  log->settle();
  const std::uint64_t before = log->last().value();
  std::vector<std::unique_ptr<ScratchDirectory>> copies;
  std::atomic<bool> is_done{false};
  std::thread erasing{[&] {
    for (std::size_t n = 0; n + 1 < stored.payloads.size() && !is_done; ++n) {
      EXPECT_TRUE(log->append(group_of({maker.make()})));
      EXPECT_TRUE(log->erase_payload(stored.payloads[n].digest()));
    }
  }};
  for (int n = 0; n < 50; ++n) {
    copies.push_back(std::make_unique<ScratchDirectory>());
    EXPECT_TRUE(log->copy_to(copies.back()->path("log")));
  }
  is_done = true;
  erasing.join();
  for (const auto& copy : copies) {
    fs::copy(directory.path("data.key"), copy->path("data.key"));
    const auto opened = open_lmdb(*copy);
    EXPECT_TRUE(opened->payload(stored.payloads.at(opened->last().value() - before).digest()));
  }
}

TEST_F(JournaledPayloadTest, ErasingOverwritesItInTheJournalAndKeepsTheOthers) {
  for (const bool settled : {false, true}) {
    std::string erased;
    const std::vector<std::string> pieces = written_for(std::string(10'000, settled ? 'a' : 'b'), erased);
    ASSERT_GT(pieces.size(), 150U);
    if (settled) log->settle();
    const std::string kept = append_payload(*log, maker, settled ? "kept" : "kept, too");
    ASSERT_EQ(count_in(directory, pieces), pieces.size());
    ASSERT_TRUE(log->erase_payload(erased));
    EXPECT_EQ(count_in(directory, pieces), 0U);
    EXPECT_EQ(log->payload(erased).refusal().code, Errc::not_found);
    const auto after = crashed();
    const auto back = open_journaled(*after);
    EXPECT_EQ(back->payload(erased).refusal().code, Errc::not_found);
    EXPECT_TRUE(back->payload(kept));
    EXPECT_EQ(back->last(), maker.last().index);
  }
}

TEST_F(JournaledPayloadTest, ErasingOverwritesWhatWasWrittenBeforeACrash) {
  std::string erased;
  const std::vector<std::string> pieces = written_for(std::string(30'000, 'a'), erased);
  const auto after = crashed();
  const auto back = open_journaled(*after);
  const std::string kept = append_payload(*back, maker, "over the beginning of the other");
  ASSERT_GT(count_in(*after, pieces), 0U);
  ASSERT_TRUE(back->erase_payload(erased));
  EXPECT_EQ(count_in(*after, pieces), 0U);
  const ScratchDirectory again;
  for (const char* name : {"log", "data.key"}) fs::copy(after->path(name), again.path(name));
  EXPECT_TRUE(open_journaled(again)->payload(kept));
}

TEST_F(JournaledPayloadTest, RandomHistoriesAgreeWithAMapAcrossTheEndOfTheRing) {
  std::mt19937 random{7};
  std::map<std::string, std::optional<std::string>> truth;
  for (int step = 1; step <= 400; ++step) {
    const std::string data = std::to_string(step) + std::string(random() % 60'000, 'x');
    truth[append_payload(*log, maker, data)] = data;
    if (random() % 9 == 0) log->settle();
    if (auto& [digest, kept] = *std::next(truth.begin(), static_cast<long>(random() % truth.size())); step % 3 == 0) {
      ASSERT_TRUE(log->erase_payload(digest));
      kept.reset();
    }
    if (step % 67 != 0) continue;
    const auto after = crashed();
    const auto back = open_journaled(*after);
    for (const auto& [digest, kept] : truth) {
      const Result<Payload> found = back->payload(digest);
      ASSERT_TRUE((found ? std::optional{found->data()} : std::nullopt) == kept) << "after step " << step;
    }
  }
}

TEST_F(JournaledLogTest, SettlingIsDueAtHalfOfTheJournalAndEmptiesIt) {
  ASSERT_TRUE(log->append(group_of({maker.make()})));
  EXPECT_FALSE(log->unsettled());
  while (!log->unsettled()) ASSERT_TRUE(log->append(group_of({maker.make(1, 50'000)})));
  EXPECT_GT(maker.last().index.value(), 35u);
  EXPECT_LT(maker.last().index.value(), 45u);
  log->settle();
  EXPECT_FALSE(log->unsettled());
  const auto after = crashed();
  EXPECT_EQ(open_lmdb(*after)->last(), maker.last().index);
}

TEST_F(JournaledLogTest, WithoutAnybodyToSettleAFullJournalIsTakenUpByTheAppend) {
  std::size_t bytes = 0;
  while (bytes < 3 * Journal::kBytes) {
    ASSERT_TRUE(log->append(group_of({maker.make(1, 300'000)})));
    bytes += 300'000;
  }
  ASSERT_TRUE(log->append(group_of({maker.make(1, Journal::kBytes)}))) << "larger than the journal";
  EXPECT_EQ(read_all(*open_journaled(*crashed())).size(), maker.last().index.value());
}

TEST_F(JournaledLogTest, AClosedLogNeedsNoJournalAndOlderVersionsCanReadIt) {
  ASSERT_TRUE(log->append(group_of(maker.make_many(5))));
  log->close();
  EXPECT_EQ(log->append(group_of({maker.make()})).refusal().code, Errc::unavailable);
  EXPECT_EQ(read_all(*log).size(), 5u);
  log.reset();
  EXPECT_NE(store_bytes().find("skein log 1\n"), std::string::npos);
  EXPECT_EQ(read_all(*open_lmdb(directory)).size(), 5u);
  fs::remove(directory.path("log/journal"));
  EXPECT_EQ(read_all(*open_journaled(directory)).size(), 5u);
}

TEST_F(JournaledLogTest, AJournalLostInACrashIsDamage) {
  ASSERT_TRUE(log->append(group_of(maker.make_many(5))));
  for (const bool settled : {false, true}) {
    if (settled) log->settle();  // nobody can know that nothing was in it
    const auto after = crashed();
    EXPECT_NE(file_bytes(after->path("log/data.mdb")).find("skein log 2\n"), std::string::npos);
    fs::resize_file(after->path("log/journal"), 4096);
    auto opened = JournaledLog::open(options_in(*after));
    ASSERT_FALSE(opened);
    EXPECT_EQ(opened.refusal().code, Errc::fault);
    EXPECT_NE(opened.refusal().text.find("or remove this manager from the swarm and join it again"), std::string::npos);
    fs::remove(after->path("log/journal"));
    EXPECT_FALSE(JournaledLog::open(options_in(*after)));
    fs::copy(directory.path("log/journal"), after->path("log/journal"));
    EXPECT_EQ(read_all(*open_journaled(*after)).size(), 5u) << "the refusals have changed nothing";
  }
}

// A journal whose entries do not go on where the store ends: one of the two was put back by hand.
TEST_F(JournaledLogTest, AJournalOfAnotherHistoryIsRefused) {
  const auto before = crashed();
  ASSERT_TRUE(log->append(group_of(maker.make_many(2))));
  const auto one = open_journaled(*before);
  RecordMaker other;
  other.set_term(9);
  ASSERT_TRUE(one->append(group_of(other.make_many(3))));
  one->settle();
  const ScratchDirectory after;
  fs::copy(before->path("log"), after.path("log"));
  fs::copy(before->path("data.key"), after.path("data.key"));
  ASSERT_TRUE(log->append(group_of({maker.make()})));
  fs::copy_file(directory.path("log/journal"), after.path("log/journal"), fs::copy_options::overwrite_existing);
  const auto opened = JournaledLog::open(options_in(after));
  ASSERT_FALSE(opened);
  EXPECT_NE(opened.refusal().text.find("does not continue after record 3 of the event log"), std::string::npos)
      << opened.refusal().text;
}

TEST_F(JournaledLogTest, ACopyHoldsWhatWasPendingAndHasNoJournal) {
  ASSERT_TRUE(log->append(group_of(maker.make_many(5))));
  const ScratchDirectory copy;
  ASSERT_TRUE(log->copy_to(copy.path("log")));
  fs::copy(directory.path("data.key"), copy.path("data.key"));
  EXPECT_FALSE(fs::exists(copy.path("log/journal")));
  EXPECT_EQ(read_all(*open_journaled(copy)).size(), 5u);
  EXPECT_TRUE(log->append(group_of({maker.make()})));
}

class JournaledLogLimitTest : public JournaledLogTest {
 protected:
  // Runs `child` in a process of its own, which may be refused disk space; its exit code.
  int in_child(const std::function<int()>& child) {
    log.reset();
    const pid_t pid = fork();
    if (pid == 0) {
      (void)signal(SIGXFSZ, SIG_IGN);
      _exit(child());
    }
    int status = 0;
    EXPECT_EQ(waitpid(pid, &status, 0), pid);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  }
  static void limit_files(rlim_t bytes) {
    const rlimit limit{bytes, RLIM_INFINITY};
    CHECK(setrlimit(RLIMIT_FSIZE, &limit) == 0);
  }
  std::uintmax_t store_size() const { return fs::file_size(directory.path("log/data.mdb")); }
};

// A limit on the size of files stands for the full disk. The journal has its room already, the store has not.
TEST_F(JournaledLogLimitTest, AFullDiskRefusesLosesNothingAndTheLogOpensToBeRead) {
  const int code = in_child([this] {
    log = open_journaled(directory);
    if (!log->append(group_of({maker.make(1, Journal::kBytes)}))) return 1;  // the larger file is the store's
    limit_files(store_size() + 4096);
    LogPosition before = maker.last();
    Result<void> appended;
    for (int i = 0; i < 100 && appended; ++i) {
      before = maker.last();
      appended = log->append(group_of({maker.make(1, 500'000)}));
    }
    if (appended || appended.refusal().text.find("no space left") == std::string::npos) return 2;
    if (log->last() != before.index || read_all(*log).size() != before.index.value()) return 3;
    RecordMaker again{before};
    if (log->append(group_of({again.make()}))) return 4;
    log.reset();
    log = open_journaled(directory);
    if (read_all(*log).size() != before.index.value()) return 5;
    again = RecordMaker{before};
    if (log->append(group_of({again.make()}))) return 6;
    limit_files(RLIM_INFINITY);
    again = RecordMaker{before};
    if (!log->append(group_of({again.make()}))) return 7;
    log.reset();
    return read_all(*open_lmdb(directory)).size() == before.index.value() + 1 ? 0 : 8;
  });
  EXPECT_EQ(code, 0);
}

TEST_F(JournaledLogLimitTest, AfterAFailedWriteToTheJournalItMustBeOpenedAgain) {
  const int code = in_child([this] {
    log = open_journaled(directory);
    if (!log->append(group_of({maker.make()}))) return 1;
    const LogPosition before = maker.last();
    limit_files(4096);  // the first entry was as long
    const auto refused = log->append(group_of({maker.make()}));
    if (refused || refused.refusal().text.find("check the disk, then restart") == std::string::npos) return 2;
    limit_files(RLIM_INFINITY);
    RecordMaker again{before};
    const RecordPtr next = again.make();
    if (log->append(group_of({next})) || read_all(*log).size() != 1) return 3;
    log.reset();
    log = open_journaled(directory);
    return log->append(group_of({next})) && read_all(*log).size() == 2 ? 0 : 4;
  });
  EXPECT_EQ(code, 0);
}

// Each group is four records or replaces four, so the end never moves back, and whole groups are multiples of four.
TEST_F(JournaledLogTest, ReadersSeeOneLogWhileWhatIsPendingMoves) {
  ASSERT_TRUE(log->append(group_of(maker.make_many(4))));
  std::atomic<bool> done = false;
  std::atomic<int> reads = 0;
  std::atomic<int> wrong = 0;
  const auto look = [&] {
    while (!done) {
      const LogIndex end = log->last();
      for (LogIndex from{1}; from <= end;) {
        const auto records = log->read(from, {});
        bool right = records && !records->empty() && records->size() % 4 == 0;
        for (std::size_t i = 0; right && i < records->size(); ++i) {
          const Record& record = *(*records)[i];
          right = record.index() == from.value() + i &&
                  (i == 0 || record.digest() == chain_digest((*records)[i - 1]->digest(), record));
        }
        if (!right || !log->term_at(end) || *log->index_at(INT64_MAX) < end) ++wrong;
        from = right ? LogIndex{from.value() + records->size()} : next(end);
      }
      ++reads;
    }
  };
  std::thread one{look};
  std::thread two{look};
  std::thread settler{[&] {
    while (!done) {
      if (log->unsettled()) ++wrong;  // each truncation empties the journal
      log->settle();
    }
  }};
  for (int round = 0; round < 400 || reads < 20; ++round) {
    const LogPosition before = maker.last();
    AppendGroup group = group_of(maker.make_many(4));
    if (round % 7 == 0) group.payloads = {payload_of(std::to_string(round), "secret")};
    EXPECT_TRUE(log->append(group));
    if (round % 5 != 0) continue;
    maker = RecordMaker{before};
    group = group_of({maker.make(2), maker.make(), maker.make(), maker.make()});
    group.truncate_from = next(before.index);
    EXPECT_TRUE(log->append(group));
  }
  done = true;
  for (std::thread* thread : {&one, &two, &settler}) thread->join();
  EXPECT_EQ(wrong, 0);
  EXPECT_EQ(read_all(*log).size(), maker.last().index.value());
}

}  // namespace
}  // namespace skein
