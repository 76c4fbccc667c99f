#include "events/store/hidden_values.h"

#include <openssl/hmac.h>

#include <algorithm>
#include <array>
#include <span>
#include <string>

#include "events/base/check.h"
#include "events/base/text_encoding.h"
#include "events/domain/erased_values.h"

namespace skein {
namespace {

constexpr std::size_t kValueDigestBytes = 8;
constexpr std::size_t kValueSaltBytes = 16;

void visit_cluster(ClusterSpec& spec, const ValueVisitor& visit) {
  if (spec.has_default_log_driver()) visit_values(*spec.mutable_default_log_driver()->mutable_options(), {}, visit);
}

void visit_failure(TaskFailureDescribed& failure, const ValueVisitor& visit) {
  if (!failure.health_output().empty()) visit({{}, {}, *failure.mutable_health_output()});
  for (OutputLine& line : *failure.mutable_output()) visit({{}, {}, *line.mutable_text()});
}

void visit_event(Event& event, const ValueVisitor& visit) {
  if (event.service_created().has_spec()) visit_values(*event.mutable_service_created()->mutable_spec(), visit);
  if (event.service_updated().has_spec()) visit_values(*event.mutable_service_updated()->mutable_spec(), visit);
  if (event.cluster_founded().has_spec()) visit_cluster(*event.mutable_cluster_founded()->mutable_spec(), visit);
  if (event.cluster_spec_changed().has_spec())
    visit_cluster(*event.mutable_cluster_spec_changed()->mutable_spec(), visit);
  if (event.has_task_failure_described()) visit_failure(*event.mutable_task_failure_described(), visit);
}

void visit_record(Record& record, const ValueVisitor& visit) {
  for (Event& event : *record.mutable_events()) visit_event(event, visit);
}

std::string value_digest(const ValuePlace& place, std::string_view key) {
  std::string input = std::to_string(place.owner.size()) + " " + std::to_string(place.name.size()) + " ";
  input.append(place.owner).append(place.name).append(place.text, place.from);
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  CHECK(::HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
               reinterpret_cast<const unsigned char*>(input.data()), input.size(), digest.data(), nullptr) != nullptr);
  return {reinterpret_cast<const char*>(digest.data()), kValueDigestBytes};
}

void replace_value(const ValuePlace& place, std::string_view digest) {
  place.text.replace(place.from, std::string::npos, digest.empty() ? "hidden" : "hidden:" + hex(digest));
}

ValueVisitor hiding_with(std::string_view key) {
  return [key](const ValuePlace& place) { replace_value(place, key.empty() ? "" : value_digest(place, key)); };
}

}  // namespace

bool has_values(const Event& event) {
  if (!event.has_service_created() && !event.has_service_updated() && !event.has_cluster_founded() &&
      !event.has_cluster_spec_changed() && !event.has_task_failure_described())
    return false;
  bool found = false;
  Event copy = event;
  visit_event(copy, [&found](const ValuePlace&) { found = true; });
  return found;
}

bool has_values(const Record& record) {
  return std::ranges::any_of(record.events(), [](const Event& event) { return has_values(event); });
}

void hide_values(Record& record, std::string_view key) {
  if (is_erased(record)) return;
  record.clear_hidden();
  visit_record(record, hiding_with(key));
}

void hide_values(ServiceSpec& spec, std::string_view key) {
  if (!has_erased_values(spec)) visit_values(spec, hiding_with(key));
}

void add_value_digests(Record& record, std::string_view key, Rng& rng) {
  HiddenValues& hidden = *record.mutable_hidden();
  hidden.mutable_salt()->resize(kValueSaltBytes);
  rng.fill(std::as_writable_bytes(std::span{*hidden.mutable_salt()}));
  visit_record(record, [&](const ValuePlace& place) { *hidden.mutable_digests() += value_digest(place, key); });
}

void replace_by_logged_digests(Record& record) {
  std::string_view digests = record.hidden().digests();
  visit_record(record, [&digests](const ValuePlace& place) {
    const std::string_view digest = digests.substr(0, kValueDigestBytes);
    digests.remove_prefix(digest.size());
    replace_value(place, digest);
  });
}

}  // namespace skein
