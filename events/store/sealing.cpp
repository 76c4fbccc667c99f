#include "events/store/sealing.h"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include <array>
#include <climits>
#include <cstring>
#include <mutex>
#include <utility>
#include <vector>

#include "events/base/check.h"

namespace skein {
namespace {

using Bytes = unsigned char;
const Bytes* raw(std::string_view text) { return reinterpret_cast<const Bytes*>(text.data()); }
Bytes* raw(char* text) { return reinterpret_cast<Bytes*>(text); }

struct CipherContextDeleter {
  void operator()(EVP_CIPHER_CTX* context) const { EVP_CIPHER_CTX_free(context); }
};
using Context = std::unique_ptr<EVP_CIPHER_CTX, CipherContextDeleter>;

enum class Direction : int { unseal = 0, seal = 1 };

const EVP_CIPHER* cipher_algorithm() {
  static const EVP_CIPHER* const gcm = EVP_CIPHER_fetch(nullptr, "AES-256-GCM", nullptr);
  CHECK(gcm != nullptr, "OpenSSL has no AES-256-GCM");
  return gcm;
}

void add_place(EVP_CIPHER_CTX* context, SealedPlace place) {
  std::array<char, 128> text;
  const std::size_t size = place.database.size() + 1 + place.key.size();
  CHECK(size <= text.size());
  std::memcpy(text.data(), place.database.data(), place.database.size());
  text[place.database.size()] = '\0';
  std::memcpy(text.data() + place.database.size() + 1, place.key.data(), place.key.size());
  int done = 0;
  CHECK(EVP_CipherUpdate(context, nullptr, &done, raw(text.data()), static_cast<int>(size)) == 1);
}

// False: the tag does not fit.
bool decrypt(EVP_CIPHER_CTX* context, SealedPlace place, std::string_view sealed, std::string& plain) {
  std::array<char, kTagBytes> tag;
  sealed.copy(tag.data(), kTagBytes, sealed.size() - kTagBytes);
  const std::array parameters{OSSL_PARAM_construct_octet_string(OSSL_CIPHER_PARAM_AEAD_TAG, tag.data(), tag.size()),
                              OSSL_PARAM_construct_end()};
  CHECK(EVP_CipherInit_ex2(context, nullptr, nullptr, raw(sealed), 0, parameters.data()) == 1);
  add_place(context, place);
  const std::string_view body = sealed.substr(kNonceBytes, sealed.size() - kSealBytes);
  plain.resize(body.size());
  int done = 0;
  CHECK(EVP_CipherUpdate(context, raw(plain.data()), &done, raw(body), static_cast<int>(body.size())) == 1);
  return EVP_CipherFinal_ex(context, raw(plain.data()) + done, &done) == 1;
}

}  // namespace

// Contexts with the key already set, and random bytes for nonces fetched many at a time.
struct Sealer::Pool {
  explicit Pool(const DataKey& data_key) : key{data_key} {}

  Context take(Direction direction) {
    {
      const std::lock_guard lock{mutex};
      auto& idle = contexts[static_cast<std::size_t>(direction)];
      if (!idle.empty()) {
        Context context = std::move(idle.back());
        idle.pop_back();
        return context;
      }
    }
    Context context{EVP_CIPHER_CTX_new()};
    CHECK(context != nullptr);
    const int sealing = static_cast<int>(direction);
    CHECK(EVP_CipherInit_ex2(context.get(), cipher_algorithm(), raw(key.bytes()), nullptr, sealing, nullptr) == 1);
    return context;
  }

  void give_back(Direction direction, Context context) {
    const std::lock_guard lock{mutex};
    contexts[static_cast<std::size_t>(direction)].push_back(std::move(context));
  }

  void next_nonce(char* out) {
    const std::lock_guard lock{mutex};
    if (used == nonces.size()) {
      CHECK(RAND_bytes(raw(nonces.data()), static_cast<int>(nonces.size())) == 1, "no random bytes");
      used = 0;
    }
    std::memcpy(out, nonces.data() + used, kNonceBytes);
    used += kNonceBytes;
  }

  DataKey key;
  std::mutex mutex;
  std::array<std::vector<Context>, 2> contexts;
  std::array<char, kNonceBytes * 64> nonces;
  std::size_t used = sizeof nonces;
};

Sealer::Sealer(const DataKey& key) : pool_{std::make_unique<Pool>(key)} {}
Sealer::~Sealer() = default;

void Sealer::change_key(const DataKey& key) {
  constexpr int kSameDirection = -1;
  pool_->key = key;
  for (const std::vector<Context>& idle : pool_->contexts)
    for (const Context& context : idle)
      CHECK(EVP_CipherInit_ex2(context.get(), nullptr, raw(key.bytes()), nullptr, kSameDirection, nullptr) == 1);
}

void Sealer::seal(SealedPlace place, std::string_view plain, char* out) const {
  CHECK(plain.size() <= INT_MAX);
  pool_->next_nonce(out);
  Context context = pool_->take(Direction::seal);
  int done = 0;
  CHECK(EVP_CipherInit_ex2(context.get(), nullptr, nullptr, raw(out), 1, nullptr) == 1);
  add_place(context.get(), place);
  char* const body = out + kNonceBytes;
  CHECK(EVP_CipherUpdate(context.get(), raw(body), &done, raw(plain), static_cast<int>(plain.size())) == 1);
  CHECK(EVP_CipherFinal_ex(context.get(), raw(body) + done, &done) == 1);
  CHECK(EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_GET_TAG, kTagBytes, body + plain.size()) == 1);
  pool_->give_back(Direction::seal, std::move(context));
}

std::string Sealer::seal(SealedPlace place, std::string_view plain) const {
  std::string sealed(plain.size() + kSealBytes, '\0');
  seal(place, plain, sealed.data());
  return sealed;
}

bool Sealer::unseal(SealedPlace place, std::string_view sealed, std::string& plain) const {
  return Unsealer{*this}.unseal(place, sealed, plain);
}

Unsealer::Unsealer(const Sealer& sealer) : pool_{*sealer.pool_}, context_{pool_.take(Direction::unseal).release()} {}
Unsealer::~Unsealer() { pool_.give_back(Direction::unseal, Context{context_}); }

bool Unsealer::unseal(SealedPlace place, std::string_view sealed, std::string& plain) {
  const bool genuine =
      sealed.size() >= kSealBytes && sealed.size() - kSealBytes <= INT_MAX && decrypt(context_, place, sealed, plain);
  if (!genuine) plain.clear();
  return genuine;
}

}  // namespace skein
