#include <gtest/gtest.h>

#include "events/base/duration.h"
#include "runtime/api/json/cluster_json.h"
#include "runtime/api/json/containers/container_json.h"
#include "runtime/api/json/record_json.h"
#include "runtime/api/query_time.h"
#include "runtime/history/event_words.h"
#include "runtime/identity/certificate.h"
#include "runtime/query/filters.h"

namespace skein {
namespace {

// The root certificate of a real swarm, and what Docker said of it (transcripts, node inspect).
constexpr const char* kRoot =
    "-----BEGIN CERTIFICATE-----\n"
    "MIIBajCCARCgAwIBAgIUZU+le/ma+Y9d0vp9XvQFSaD+UykwCgYIKoZIzj0EAwIw\n"
    "EzERMA8GA1UEAxMIc3dhcm0tY2EwHhcNMjYxMTIwMTIwMjAwWhcNNDYxMTE1MTIw\n"
    "MjAwWjATMREwDwYDVQQDEwhzd2FybS1jYTBZMBMGByqGSM49AgEGCCqGSM49AwEH\n"
    "A0IABCos05J884cLJmC0bnTd3Dbu0C0dM83WVWl07VrBRQvCD0cU5LclYA6US/fQ\n"
    "R1qlUmuDANMsMVqBTtX2j44g4+OjQjBAMA4GA1UdDwEB/wQEAwIBBjAPBgNVHRMB\n"
    "Af8EBTADAQH/MB0GA1UdDgQWBBSt3hGiH3RZV2J+UGtjE689EJAlITAKBggqhkjO\n"
    "PQQDAgNIADBFAiBuV6X/d2By6GVYH3fzL4b2226u+/wEZ8wXGxHwEMuPrwIhAJll\n"
    "PUXsxUyk0J9fVvtEZpsCGcUUYTF7UgocoZu/JS+h\n"
    "-----END CERTIFICATE-----\n";

TEST(ClusterJson, RootCertificateIsShownAsDockerShowsIt) {
  const TlsInfo info = tls_info_of(kRoot, kRoot);
  EXPECT_EQ(info.trust_root(), kRoot);
  EXPECT_EQ(base64(info.cert_issuer_subject()), "MBMxETAPBgNVBAMTCHN3YXJtLWNh");
  EXPECT_EQ(
      base64(info.cert_issuer_public_key()),
      "MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEKizTknzzhwsmYLRudN3cNu7QLR0zzdZVaXTtWsFFC8IPRxTktyVgDpRL99BHWqVSa4MA0ywx"
      "WoFO1faPjiDj4w==");
  EXPECT_EQ(tls_info_of("nonsense", "").cert_issuer_subject(), "");
}

TEST(ClusterJson, SpecComesBackAsWritten) {
  const auto given = nlohmann::json::parse(
      R"({"Name":"default","Labels":{"a":"b"},"Orchestration":{"TaskHistoryRetentionLimit":7},
          "Raft":{"SnapshotInterval":1,"KeepOldSnapshots":2,"LogEntriesForSlowFollowers":3,"ElectionTick":4,
          "HeartbeatTick":5},"Dispatcher":{"HeartbeatPeriod":6},"CAConfig":{"NodeCertExpiry":7,"ForceRotate":8,
          "ExternalCAs":[{"Protocol":"cfssl","URL":"https://x","Options":{"o":"p"},"CACert":"pem"}]},
          "TaskDefaults":{"LogDriver":{"Name":"json-file","Options":{"k":"v"}}},
          "EncryptionConfig":{"AutoLockManagers":true}})");
  ReadFault fault;
  const ClusterSpec spec = cluster_spec_from_json(JsonReader{given, "Spec", fault}, 5);
  EXPECT_TRUE(fault.result());
  EXPECT_EQ(nlohmann::json::parse(dump(cluster_spec_to_json(spec))), given);
}

TEST(HumanDuration, SpeaksAsDockerDoes) {
  const std::vector<std::pair<std::int64_t, std::string>> cases{
      {0, "Less than a second"}, {1, "1 second"},         {59, "59 seconds"},       {60, "About a minute"},
      {3599, "59 minutes"},      {3600, "About an hour"}, {5400, "2 hours"},        {47 * 3600, "47 hours"},
      {48 * 3600, "2 days"},     {14 * 86400, "2 weeks"}, {60 * 86400, "2 months"}, {730 * 86400, "2 years"}};
  for (const auto& [seconds, words] : cases) EXPECT_EQ(human_duration(seconds * kSecondNs), words) << seconds;
}

TEST(QueryTime, ReadsUnixSecondsWithAFractionAndRfc3339) {
  EXPECT_EQ((*query_time("1700000000.5"))->ns, 1'700'000'000'500'000'000);
  EXPECT_EQ((*query_time("1700000000.000000123"))->ns, 1'700'000'000'000'000'123);
  EXPECT_EQ((*query_time("2023-11-14T22:13:20Z"))->ns, 1'700'000'000 * kSecondNs);
  EXPECT_FALSE(query_time("")->has_value());
  for (const char* bad : {"soon", "1.x", "-5", "99999999999999999999"}) EXPECT_FALSE(query_time(bad)) << bad;
  for (const char* bad : {"2026-02-29", "2026-00-10", "2026-04-00", "2026-04-31T10:00", "2026-04-01T10:00:99Z"})
    EXPECT_FALSE(query_time(bad)) << bad;
  EXPECT_TRUE(query_time("2028-02-29"));
}

TEST(Filters, LabelsMustAllHoldAndValuesAreAlternatives) {
  Labels labels;
  labels.Add()->set_key("a");
  labels.rbegin()->set_value("1");
  labels.Add()->set_key("b");
  const auto holds = [&](const char* json) { return Filters::parse(json, {"label"})->labels("label", labels); };
  EXPECT_TRUE(holds(R"({"label":["a"]})"));
  EXPECT_TRUE(holds(R"({"label":["a=1","b="]})"));
  EXPECT_FALSE(holds(R"({"label":["a=2"]})"));
  EXPECT_FALSE(holds(R"({"label":["a","c"]})"));
  const auto either = Filters::parse(R"({"name":{"x":true,"y":true,"z":false}})", {"name"});
  EXPECT_TRUE(either->exact("name", "y"));
  EXPECT_FALSE(either->exact("name", "z"));
}

TEST(RecordJson, KeepsFieldNamesEnumsByNameBytesAsHexAndOnlyWhatIsSet) {
  Record record;
  record.set_index(7);
  Event& event = *record.add_events();
  event.set_id("t1");
  event.mutable_task_observed()->mutable_status()->set_state(TASK_FAILED);
  event.mutable_task_observed()->mutable_status()->set_exit_code(-1);
  Event& erased = *record.add_events();
  erased.mutable_payload_erased()->set_payload(std::string{"\x00\xff", 2});
  EXPECT_EQ(dump(message_to_json(record)),
            R"({"index":7,"events":[{"id":"t1","task_observed":{"status":{"state":"TASK_FAILED","exit_code":-1}}},)"
            R"({"payload_erased":{"payload":"00ff"}}]})");
}

TEST(JsonSyntax, ErrorsAreInTheWordsOfGo) {
  const auto error = [](const std::string& text) {
    const auto parsed = parse_json(text);
    return parsed ? "" : parsed.refusal().text;
  };
  const std::pair<const char*, const char*> cases[] = {
      {"{invalid json", "invalid JSON: invalid character 'i' looking for beginning of object key string"},
      {R"({"a":1,})", "invalid JSON: invalid character '}' looking for beginning of object key string"},
      {R"({"a" true})", "invalid JSON: invalid character 't' after object key"},
      {R"({"a":{"b":"}"} "c"})", "invalid JSON: invalid character '\"' after object key:value pair"},
      {R"({"a":[1 2]})", "invalid JSON: invalid character '2' after array element"},
      {R"({"a":)", "invalid JSON: unexpected EOF"},
      {"{} trailing content", "unexpected content after JSON"}};
  for (const auto& [text, wanted] : cases) EXPECT_EQ(error(text), wanted) << text;
}

TEST(Filters, PatternsAndNestingHaveLimitsThatTheRefusalNames) {
  const auto parse = [](const std::string& json) { return Filters::parse(json, {"name", "id"}); };
  EXPECT_EQ(parse(R"({"name":["\\pL{100}"]})").refusal().text,
            "invalid filter: regular expression too large: its compiled form may take at most 131072 bytes");
  EXPECT_EQ(parse(R"({"name":)" + std::string(1000, '[')).refusal().text,
            "invalid filter: exceeded max depth: JSON may be nested at most 100 deep");
  const auto filters = parse(R"({"name":["a(","^w.b$"],"id":["bc"]})");
  ASSERT_TRUE(filters);
  EXPECT_TRUE(filters->matches("name", "web"));
  EXPECT_TRUE(filters->matches("name", "a("));
  EXPECT_FALSE(filters->matches("name", "ba(")) << "what is no expression matches only itself";
  EXPECT_TRUE(filters->matches("id", "abcd"));
  EXPECT_FALSE(filters->matches("id", "web"));
}

TEST(EventWords, SingleReplicasWaitOnlyForANodeThatIsDown) {
  Event event;
  NodeStatus& status = *event.mutable_node_status_changed()->mutable_status();
  status.set_early(true);
  status.set_state(NodeStatus::DOWN);
  EXPECT_EQ(what_happened(event), "down (single replicas still wait for it)");
  status.set_state(NodeStatus::READY);
  EXPECT_EQ(what_happened(event), "ready");
}

}  // namespace
}  // namespace skein
