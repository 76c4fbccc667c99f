// RegistryClient: one repository of one registry (OCI distribution-spec 1.0): reading it, and calls for who writes to
// it (registry_upload.h).
//
// Is: GET /v2/, basic and bearer authorization, manifests and blobs, verified; retries with a bounded count; downloads
// go on where a connection broke (Range). Is not: what to do with them (image_pull.h). Invariants: what is returned has
// the digest it was asked by; credentials go to the registry and to the token service it names, never over plain http
// unless the registry itself is plain http; they are blotted out of every refusal. Threads: one at a time; each
// further thread uses a copy. Errors: registry_errors.h; unavailable for the network.
#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>

#include "events/base/result.h"
#include "runtime/images/image_store.h"
#include "runtime/images/manifest.h"
#include "runtime/images/reference.h"
#include "runtime/images/registry/registry_auth.h"
#include "runtime/images/registry/registry_retry.h"
#include "runtime/system/http/http_fetch.h"

namespace skein::images {

struct RegistryAccess {
  Reference reference;
  RegistryCredentials credentials;
  bool insecure = false;
  std::uint32_t silence_s = 30;
  std::string certificates;   // a directory of the registry's own (http_fetch.h)
  bool writes = false;        // may push
  std::string mirror = {};    // the URL to use in place of the registry's own; empty: none
  int attempts = 5;           // of one download or call
  int retry_delay_s = 5;      // registry_settings.h
  int downloads_max = 3;      // layers at a time
  std::stop_token stop = {};  // ends requests within about a second, and prevents retries
};

struct ServedManifest {
  std::string bytes, digest;
  Manifest manifest;
};

class RegistryClient {
 public:
  explicit RegistryClient(RegistryAccess access);
  // The copy has a connection of its own, and renews its token by itself.
  RegistryClient(const RegistryClient& other);
  RegistryClient& operator=(const RegistryClient&) = delete;

  Result<void> connect();  // first; finds the scheme and what authorization is asked for
  Result<void> log_in();   // tries the credentials and nothing else

  Result<ServedManifest> manifest(const std::string& tag_or_digest);
  Result<std::string> small_blob(const Descriptor& described);  // whole, at most 8 MiB
  // `at`: the offset of the bytes. It returns to 0 if the download is interrupted and the registry does not know
  // ranges. The blob is verified at the end, so the sink must not rely on the bytes before blob() has returned.
  using BlobSink = std::function<Result<void>(std::string_view bytes, std::uint64_t at)>;
  // Waits between two attempts; a refusal ends the download. Without one, the thread sleeps.
  using Wait = std::function<Result<void>(std::chrono::milliseconds pause)>;
  Result<void> blob(const Descriptor& described, const BlobSink& sink, const Wait& wait = {});

  // One authorized call; `again`: repeated while the network or the registry fails. `kind`: "blobs", "manifests".
  Result<HttpReply> call(HttpRequest request, bool again = true);
  std::string url(const char* kind, const std::string& what) const;
  Refusal refusal_of(const HttpReply& reply) const;
  // Later tokens also allow reading this other repository, to mount its blobs. Empty: none.
  void set_mount_source(const std::string& repository);
  // Waits after so many failed attempts. False: there is to be no further attempt. `asked`: see retry_after().
  bool wait_to_retry(RetryKind kind, int failures, std::chrono::seconds asked, const Wait& wait = {}) const;

 private:
  struct Download;
  Result<HttpReply> exchange(HttpRequest request);
  Result<HttpReply> ping(const std::string& base);
  Result<HttpReply> get(HttpRequest request);
  Result<HttpReply> get_retrying(const HttpRequest& request, RetryKind kind = RetryKind::quick);
  Result<std::string> authorization(const std::string& url);
  Result<std::string> token();
  HttpRequest token_request() const;
  Refusal scrubbed(Refusal refusal) const;

  RegistryAccess access_;
  HttpFetch fetch_;
  std::string base_;  // "https://host:port"
  std::optional<Challenge> challenge_;
  std::string token_;
  std::string mount_source_;
};

}  // namespace skein::images
