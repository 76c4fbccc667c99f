// RegistryUpload: uploads blobs and manifests to a repository (OCI distribution-spec 1.0, "Push").
//
// A blob is sent in one request. If that fails, the registry is asked how much it has, and the rest is sent. If it does
// not say, or does not take the rest, a new upload begins.
// Threads: one owner. Errors: registry_errors.h; unavailable for network errors.
#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "events/base/result.h"
#include "runtime/images/manifest.h"
#include "runtime/images/registry/registry_client.h"

namespace skein::images {

class RegistryUpload {
 public:
  explicit RegistryUpload(RegistryClient& registry) : registry_{registry} {}

  Result<bool> has(const std::string& digest);
  // Copies the blob from another repository of the registry. False: that is not possible.
  Result<bool> mount(const std::string& digest, const std::string& from);
  using Sent = std::function<void(std::uint64_t bytes)>;
  Result<void> put_file(const Descriptor& blob, const std::string& file, const Sent& sent);
  Result<void> put_text(const Descriptor& blob, const std::string& text);
  Result<void> put_manifest(const std::string& tag, const std::string& media_type, const std::string& text);

 private:
  struct Upload {
    std::string location;           // empty: none is open
    std::uint64_t from = 0;         // bytes that the registry has
    std::chrono::seconds asked{0};  // Retry-After of the last refusal
  };
  Result<std::string> open();  // the URL for the upload
  Result<void> send_rest(Upload& upload, const Descriptor& blob, const std::string& file, const Sent& sent);
  Refusal failure_of(Upload& upload, const HttpReply& reply) const;
  Upload resumed(const Upload& upload, std::uint64_t size);

  RegistryClient& registry_;
};

}  // namespace skein::images
