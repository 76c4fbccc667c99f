#include "events/store/hidden_values.h"

#include <openssl/hmac.h>

#include <array>
#include <span>
#include <string>
#include <utility>

#include "events/base/text_encoding.h"
#include "events/domain/erased_values.h"
#include "events/domain/value_fields.h"

namespace skein {
namespace {

constexpr std::size_t kValueDigestBytes = 8;
constexpr std::size_t kValueSaltBytes = 16;
constexpr std::string_view kDigestMark = "hidden:";

std::string value_digest(const ValueLocation& place, std::string_view key) {
  std::string input = std::to_string(place.owner.size()) + " " + std::to_string(place.name.size()) + " ";
  input.append(place.owner).append(place.name).append(place.text, place.from);
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  CHECK(::HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
               reinterpret_cast<const unsigned char*>(input.data()), input.size(), digest.data(), nullptr) != nullptr);
  return {reinterpret_cast<const char*>(digest.data()), kValueDigestBytes};
}

void replace_value(const ValueLocation& place, std::string_view digest) {
  place.text.replace(place.from, std::string::npos, digest.empty() ? "hidden" : std::string{kDigestMark} + hex(digest));
}

ValueVisitor hiding_with(std::string_view key) {
  return [key](const ValueLocation& place) { replace_value(place, key.empty() ? "" : value_digest(place, key)); };
}

}  // namespace

void hide_values(Record& record, std::string_view key) {
  const bool has_digests = is_erased(record);  // for the values of its edition
  if (!has_digests) record.clear_hidden();
  visit_values(record, [has_digests, hide = hiding_with(key)](const ValueLocation& place) {
    if (!has_digests || !std::string_view{place.text}.substr(place.from).starts_with(kDigestMark)) hide(place);
  });
}

void hide_values(google::protobuf::Message& part, std::string_view key) { visit_values(part, hiding_with(key)); }

bool has_chained_values(const Record& record) {
  if (!record.has_hidden()) return has_values(record);
  return edition_of(record) == ValueEdition::first && count_values(record) > count_values(record, ValueEdition::first);
}

void add_value_digests(Record& record, std::string_view key, Rng& rng, ValueEdition edition) {
  if (edition == ValueEdition::first && count_values(record, edition) == 0) return;
  for (Event& event : *record.mutable_events())
    if (edition != ValueEdition::first && has_value_in_error(event.task_observed().status()))
      event.mutable_task_observed()->mutable_status()->set_error_is_erasable(true);
  HiddenValues hidden;
  hidden.set_edition(std::to_underlying(edition));
  hidden.mutable_salt()->resize(kValueSaltBytes);
  rng.fill(std::as_writable_bytes(std::span{*hidden.mutable_salt()}));
  visit_values(
      record, [&](const ValueLocation& place) { *hidden.mutable_digests() += value_digest(place, key); }, edition);
  *record.mutable_hidden() = std::move(hidden);
}

void replace_by_logged_digests(Record& record) {
  std::string_view digests = record.hidden().digests();
  const auto replace = [&digests](const ValueLocation& place) {
    const std::string_view digest = digests.substr(0, kValueDigestBytes);
    digests.remove_prefix(digest.size());
    replace_value(place, digest);
  };
  visit_values(record, replace, edition_of(record));
}

}  // namespace skein
