// The singletons are folded apart from the cluster, and are stored and digested in the form of release 0.3.
#include "events/views/singletons.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "events/domain/stored_fields.h"
#include "events/proto/history.pb.h"
#include "events/views/changed_ids.h"
#include "events/views/digest_sum.h"
#include "events/views/payload_owners.h"
#include "events/views/view.h"

namespace skein {
namespace {

class SingletonsTest : public testing::Test {
 protected:
  template <class Message>
  static Message from_text(const std::string& text) {
    Message message;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
    return message;
  }

  // Without `at_ns`, the time is 100 times the index.
  std::vector<Change> commit(const std::string& event, std::int64_t at_ns = 0) {
    Record record;
    record.set_index(view_.index().value() + 1);
    record.set_at_ns(at_ns != 0 ? at_ns : static_cast<std::int64_t>(record.index()) * 100);
    *record.add_events() = from_text<Event>("id: 'c' " + event);
    return view_.apply(record);
  }

  void commit_one_of_each() {
    commit("volume_placed { volume: 'data' service: 'db' node_id: 'n' }");
    commit("local_move_begun { move { volume: 'data' } }");
    commit("backup_begun {}");
    commit("value_key_created { key_payload: 'key' }");
    commit("acme_key_created { key_payload: 'acme' }");
    commit("content_kept { content { file_id: 'f' number: 1 payload: 'old' } }");
  }

  // What release 0.3 has folded from those events. Kept contents have never changed the revision.
  static Cluster joined_after_one_of_each(const std::string& dates) {
    return from_text<Cluster>("id: 'c' revision: 6 spec {} " + dates + R"(
        volumes { volume: 'data' service: 'db' node_id: 'n' index: 2 } value_key_payload: 'key'
        local_moves { volume: 'data' index: 3 } backup { run: 4 begun_at_ns: 400 }
        http_authority { account_key_payload: 'acme' account {} })");
  }

  void expect_stored_as(const Cluster& expected) const {
    EXPECT_EQ(view_.to_snapshot().cluster().DebugString(), expected.DebugString());
    DigestSum digest = View{}.digest_without_commands();
    digest += DigestSum::of(DigestKind::cluster, expected);
    EXPECT_EQ(view_.state_digest(), digest.bytes());
  }

  void SetUp() override { commit("cluster_founded {}"); }

  View view_;
};

TEST_F(SingletonsTest, AnEventChangesItsSingletonAndNotTheCluster) {
  const ClusterPtr before = view_.cluster();
  for (const auto& [event, kind] : {std::pair{"volume_placed { volume: 'data' }", Aggregate::storage},
                                    {"backup_begun {}", Aggregate::storage},
                                    {"content_kept { content { payload: 'old' } }", Aggregate::kept_contents},
                                    {"acme_account_changed {}", Aggregate::route_authority},
                                    {"value_key_created {}", Aggregate::value_key},
                                    {"access_token_created { token { name: 'a' } }", Aggregate::access_tokens},
                                    {"problem_began { problem { code: 'a' } }", Aggregate::open_problems},
                                    {"erasure_finished { upto: 1 }", Aggregate::erasures}}) {
    const std::vector<Change> changes = commit(event);
    ASSERT_EQ(changes.size(), 1U) << event;
    EXPECT_EQ(changes[0].kind, kind) << event;
    EXPECT_EQ(changes[0].state, view_.singletons().of(kind)) << event;
    EXPECT_EQ(view_.cluster(), before) << event;
    EXPECT_EQ(aggregate_of(from_text<Event>(event)), row_of(kind).host) << event;
  }
}

TEST_F(SingletonsTest, AStateThatWasHandedOutStays) {
  const StoragePtr empty = view_.storage();
  commit_one_of_each();
  const StoragePtr storage = view_.storage();
  commit("setting_changed { name: 'volumes.wait' value: 'on' }");
  EXPECT_EQ(empty->ShortDebugString(), "id: \"c\" revision: 1 updated_at_ns: 100");
  EXPECT_EQ(view_.storage(), storage);
}

TEST_F(SingletonsTest, TheSnapshotAndTheDigestHaveTheJoinedCluster) {
  commit_one_of_each();
  expect_stored_as(
      joined_after_one_of_each("created_at_ns: 100 updated_at_ns: 600 kept { file_id: 'f' number: 1 payload: 'old' "
                               "until_index: 7 until_ns: 700 }"));
  EXPECT_EQ(singleton_in<Storage>(*view_.joined_cluster()).volumes_size(), 0);
  EXPECT_EQ(singleton_in<Storage>(*view_.joined_cluster(true)).volumes_size(), 1);
}

// The dates of older changes are not stored, so they must not take a number.
TEST_F(SingletonsTest, AStepBackRenumbersOnlyTheJoinedDates) {
  commit_one_of_each();
  commit("clock_stepped { from_ns: 700 }", 50);
  expect_stored_as(
      joined_after_one_of_each("created_at_ns: 48 updated_at_ns: 49 network_keys_at_ns: 47 "
                               "kept { file_id: 'f' number: 1 payload: 'old' until_index: 7 until_ns: 50 }"));
}

TEST_F(SingletonsTest, SnapshotsAndStoredStatesAreSplitAgain) {
  std::vector<StateDelta> deltas(2);
  ASSERT_TRUE(deltas[1].ParseFromString(view_.whole_state()));
  commit_one_of_each();
  ChangedIds changed;
  for (const char* event : {"volume_placed { volume: 'more' }", "access_token_created { token { name: 'b' } }",
                            "access_token_created { token { name: 'a' } }", "erasure_finished { upto: 1 }"})
    for (const Change& change : commit(event)) changed.note(change.kind, change.id);
  ASSERT_TRUE(deltas[0].ParseFromString(view_.changes_of(changed)));
  const auto expect_split = [this](const View& read) {
    EXPECT_EQ(read.to_snapshot().DebugString(), view_.to_snapshot().DebugString());
    EXPECT_EQ(read.cluster()->DebugString().find("payload"), std::string::npos);
    EXPECT_EQ(singleton_in<Storage>(*read.cluster()).volumes_size(), 0);
    EXPECT_EQ(read.storage()->volumes_size(), 2);
    EXPECT_EQ(read.value_key_payload(), "key");
    ASSERT_EQ(read.access_tokens().size(), 2);
    EXPECT_EQ(read.access_tokens()[0].name(), "a");
    EXPECT_EQ(read.erasures().finished_size(), 1);
    EXPECT_EQ(needed_payloads(read).size(), 3U);
  };
  expect_split(View::from_snapshot(view_.to_snapshot()));
  expect_split(View::from_deltas(deltas));
}

}  // namespace
}  // namespace skein
