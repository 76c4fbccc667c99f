// TlsContext: the TLS settings of a server: its certificate, and the CA that signs certificates of clients.
//
// TLS 1.2 and later. Any thread; connections share it. reload() reads the files again, after certificates were renewed:
// new connections use them, existing ones continue. Errors (invalid): files that cannot be used, with their names.
#pragma once
#include <memory>
#include <string>

#include "events/base/result.h"
#include "runtime/system/published.h"

struct ssl_ctx_st;

namespace skein {

struct TlsFiles {
  std::string certificate, key;       // PEM; the certificate may be followed by those of its issuers
  std::string client_ca;              // empty: clients need no certificate
  bool certificate_optional = false;  // clients without a certificate may connect; an invalid one is still refused
};

class TlsContext {
 public:
  using Settings = std::shared_ptr<ssl_ctx_st>;

  static Result<std::shared_ptr<TlsContext>> open(const TlsFiles& files);
  // After a refusal, everything is as before.
  Result<void> reload();
  Settings get() const;

 private:
  TlsContext(TlsFiles files, Settings settings) : files_{std::move(files)}, settings_{std::move(settings)} {}
  const TlsFiles files_;
  Published<Settings> settings_;
};

}  // namespace skein
