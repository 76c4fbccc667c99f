#include "events/proof/witness_signatures.h"

#include <map>
#include <utility>

#include "events/proof/checkpoint.h"

namespace skein {

Result<std::vector<NoteKey>> parse_witness_keys(const std::vector<std::string>& texts) {
  std::vector<NoteKey> keys;
  for (const std::string& text : texts) {
    const Result<NoteKey> key = NoteKey::parse(text);
    if (!key) return key.refusal();
    if (key->kind != SignatureKind::cosignature)
      return invalid("the key of " + key->name + " is not one for cosignatures (type 4)");
    if (key->name.starts_with(origin_of_log(""))) return invalid("the key of " + key->name + " belongs to a manager");
    keys.push_back(*key);
  }
  return keys;
}

Result<std::vector<std::string>> verified_cosignatures(const std::string& text, std::string_view answer,
                                                       const std::vector<NoteKey>& keys) {
  std::map<std::string, std::string> by_key;
  for (std::size_t count = 0; count < SignedNote::kSignaturesMax; ++count) {
    const std::size_t end = answer.find('\n');
    if (end == std::string_view::npos) break;
    const std::string line{answer.substr(0, end + 1)};
    answer.remove_prefix(end + 1);
    const Result<SignedNote> note = SignedNote::parse(text + "\n" + line);
    if (!note) continue;
    for (const NoteKey& key : keys) {
      const Vouching vouching = vouches(key, *note);
      if (vouching == Vouching::forged)
        return Refusal{Errc::conflict, "the signature of " + key.name + " is not valid"};
      if (vouching == Vouching::good) by_key[key.text()] = line;
    }
  }
  std::vector<std::string> lines;
  lines.reserve(by_key.size());
  for (auto& entry : by_key) lines.push_back(std::move(entry.second));
  return lines;
}

}  // namespace skein
