#include "events/proof/signed_note.h"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <openssl/params.h>

#include <algorithm>
#include <array>

#include "events/base/text_encoding.h"
#include "events/store/chain.h"

namespace skein {
namespace {

constexpr std::string_view kDash = "\u2014 ";
constexpr std::size_t kKeyBytes = 32, kKeyIdBytes = 4, kSignatureBytes = 64, kTimeBytes = 8;
constexpr std::string_view kPurpose = "skein log heads 1";

struct PkeyDeleter {
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
};
using Pkey = std::unique_ptr<EVP_PKEY, PkeyDeleter>;

struct MdContextDeleter {
  void operator()(EVP_MD_CTX* context) const { EVP_MD_CTX_free(context); }
};
using MdContext = std::unique_ptr<EVP_MD_CTX, MdContextDeleter>;

const unsigned char* note_bytes(std::string_view bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }

// HKDF-SHA256 (RFC 5869).
std::array<unsigned char, kKeyBytes> derived_seed(std::string_view secret) {
  const std::unique_ptr<EVP_KDF, decltype(&EVP_KDF_free)> kdf{EVP_KDF_fetch(nullptr, "HKDF", nullptr), EVP_KDF_free};
  const std::unique_ptr<EVP_KDF_CTX, decltype(&EVP_KDF_CTX_free)> context{EVP_KDF_CTX_new(kdf.get()), EVP_KDF_CTX_free};
  std::string digest = "SHA256", key{secret}, info{kPurpose};
  const std::array<OSSL_PARAM, 4> params = {
      OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest.data(), 0),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, key.data(), key.size()),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, info.data(), info.size()), OSSL_PARAM_construct_end()};
  std::array<unsigned char, kKeyBytes> seed{};
  CHECK(EVP_KDF_derive(context.get(), seed.data(), seed.size(), params.data()) == 1);
  OPENSSL_cleanse(key.data(), key.size());
  return seed;
}

std::string big_endian(std::uint64_t value) {
  std::string out(kTimeBytes, '\0');
  for (std::size_t i = kTimeBytes; i-- > 0; value >>= 8) out[i] = static_cast<char>(value & 0xff);
  return out;
}

std::uint64_t from_big_endian(std::string_view bytes) {
  std::uint64_t value = 0;
  for (const char byte : bytes.substr(0, kTimeBytes)) value = value << 8 | static_cast<unsigned char>(byte);
  return value;
}

std::string cosigned_text(std::uint64_t at_s, std::string_view text) {
  return "cosignature/v1\ntime " + std::to_string(at_s) + "\n" + std::string{text};
}

bool has_signed(std::string_view key, std::string_view signature, std::string_view text) {
  if (signature.size() != kSignatureBytes) return false;
  const Pkey pkey{EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, note_bytes(key), key.size())};
  const MdContext context{EVP_MD_CTX_new()};
  return pkey && EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, pkey.get()) == 1 &&
         EVP_DigestVerify(context.get(), note_bytes(signature), signature.size(), note_bytes(text), text.size()) == 1;
}

bool is_good(const NoteKey& key, std::string_view signature, std::string_view text) {
  if (key.kind == SignatureKind::log) return has_signed(key.key, signature, text);
  if (signature.size() != kTimeBytes + kSignatureBytes) return false;
  return has_signed(key.key, signature.substr(kTimeBytes), cosigned_text(from_big_endian(signature), text));
}

bool is_key_name(std::string_view name) {
  return !name.empty() &&
         std::none_of(name.begin(), name.end(), [](unsigned char c) { return c <= ' ' || c == '+' || c == 0x7f; });
}

Refusal no_note(const char* why) { return invalid(std::string{"this is not a signed head: "} + why); }

std::string line_of(const NoteKey& key, std::string_view signature) {
  return std::string{kDash} + key.name + " " + base64(key.id() + std::string{signature}) + "\n";
}

// `line` has no newline.
Result<NoteSignature> parse_signature(std::string_view line) {
  line.remove_prefix(kDash.size());
  const std::size_t blank = line.find(' ');
  const auto bytes = blank == line.npos ? std::nullopt : from_base64(line.substr(blank + 1));
  if (!bytes || bytes->size() <= kKeyIdBytes || !is_key_name(line.substr(0, blank)))
    return no_note("a signature line is damaged");
  return NoteSignature{std::string{line.substr(0, blank)}, bytes->substr(0, kKeyIdBytes), bytes->substr(kKeyIdBytes)};
}

// Removes the first note from `rest` and returns it.
Result<SignedNote> take_note(std::string_view& rest) {
  const std::size_t end = rest.find("\n\n" + std::string{kDash});
  if (end == rest.npos) return no_note("it has no signatures");
  SignedNote note{std::string{rest.substr(0, end + 1)}, {}};
  rest.remove_prefix(end + 2);
  while (rest.starts_with(kDash)) {
    const std::size_t line_end = rest.find('\n');
    if (line_end == rest.npos) return no_note("it is truncated");
    if (note.signatures.size() == SignedNote::kSignaturesMax) return no_note("it has too many signatures");
    Result<NoteSignature> signature = parse_signature(rest.substr(0, line_end));
    if (!signature) return signature.refusal();
    note.signatures.push_back(*std::move(signature));
    rest.remove_prefix(line_end + 1);
  }
  return note;
}

}  // namespace

std::string NoteKey::id() const {
  const Digest digest = sha256(name + "\n" + static_cast<char>(kind), key);
  return std::string{view(digest).substr(0, kKeyIdBytes)};
}

std::string NoteKey::text() const {
  return name + "+" + hex(id()) + "+" + base64(std::string(1, static_cast<char>(kind)) + key);
}

Result<NoteKey> NoteKey::parse(std::string_view text) {
  const std::size_t first = text.find('+');
  const std::size_t second = first == text.npos ? first : text.find('+', first + 1);
  const auto bytes = second == text.npos ? std::nullopt : from_base64(text.substr(second + 1));
  if (!bytes || bytes->size() != 1 + kKeyBytes || !is_key_name(text.substr(0, first)))
    return invalid("this is not a key for signed heads (NAME+ID+KEY)");
  const auto kind = static_cast<SignatureKind>(bytes->front());
  NoteKey key{std::string{text.substr(0, first)}, kind, bytes->substr(1)};
  if (kind != SignatureKind::log && kind != SignatureKind::cosignature)
    return invalid("the key of " + key.name + " has an unknown type");
  if (hex(key.id()) != text.substr(first + 1, second - first - 1))
    return invalid("the key of " + key.name + " is damaged: its id does not match the key");
  return key;
}

Result<SignedNote> SignedNote::parse(std::string_view note) {
  Result<SignedNote> first = take_note(note);
  if (first && !note.empty()) return no_note("unexpected text after the signatures");
  return first;
}

Result<std::vector<SignedNote>> SignedNote::parse_all(std::string_view notes) {
  std::vector<SignedNote> all;
  do {
    while (notes.starts_with('\n')) notes.remove_prefix(1);
    Result<SignedNote> next = take_note(notes);
    if (!next) return next.refusal();
    all.push_back(*std::move(next));
  } while (notes.find_first_not_of('\n') != notes.npos);
  return all;
}

Vouching vouches(const NoteKey& key, const SignedNote& note) {
  Vouching found = Vouching::none;
  for (const NoteSignature& signature : note.signatures) {
    if (signature.name != key.name || signature.key_id != key.id()) continue;
    if (!is_good(key, signature.signature, note.text)) return Vouching::forged;
    found = Vouching::good;
  }
  return found;
}

struct NoteSigner::Pair {
  Pkey key;
  std::string public_key;

  std::string sign(std::string_view text) const {
    const MdContext context{EVP_MD_CTX_new()};
    std::string signature(kSignatureBytes, '\0');
    std::size_t size = signature.size();
    CHECK(EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key.get()) == 1);
    CHECK(EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size, note_bytes(text),
                         text.size()) == 1);
    return signature;
  }
};

NoteSigner::NoteSigner(std::string_view secret) : pair_{std::make_unique<Pair>()} {
  CHECK(secret.size() == kKeyBytes);
  auto seed = derived_seed(secret);
  pair_->key.reset(EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, seed.data(), seed.size()));
  OPENSSL_cleanse(seed.data(), seed.size());
  CHECK(pair_->key != nullptr);
  pair_->public_key.resize(kKeyBytes);
  std::size_t size = kKeyBytes;
  CHECK(EVP_PKEY_get_raw_public_key(pair_->key.get(), reinterpret_cast<unsigned char*>(pair_->public_key.data()),
                                    &size) == 1);
}

NoteSigner::~NoteSigner() = default;
NoteSigner::NoteSigner(NoteSigner&&) noexcept = default;

NoteKey NoteSigner::key(std::string name, SignatureKind kind) const {
  return {std::move(name), kind, pair_->public_key};
}

std::string NoteSigner::sign(const std::string& name, std::string_view text) const {
  return line_of(key(name, SignatureKind::log), pair_->sign(text));
}

std::string NoteSigner::cosign(const std::string& name, std::string_view text, std::int64_t at_s) const {
  const auto at = static_cast<std::uint64_t>(at_s);
  return line_of(key(name, SignatureKind::cosignature), big_endian(at) + pair_->sign(cosigned_text(at, text)));
}

}  // namespace skein
