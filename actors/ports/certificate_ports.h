// CertificatePorts: what the leader needs to make and order the certificates of routes (runtime/acme).
//
// Private keys pass through these types in PEM. No text of an error contains one.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "events/base/clock.h"
#include "events/base/result.h"
#include "events/proto/certificates.pb.h"

namespace skein {

// Entry nodes answer this challenge for every host, and others only for a host with an open order.
inline constexpr const char* kProbeToken = "skein-checks-that-challenges-are-answered-0";

struct RouteCertificatePem {
  std::string pem;            // the chain from the leaf upwards, then the private key
  CertificateFacts facts;     // without source, origin and content
  bool lacks_issuer = false;  // the text had no certificate that has signed the leaf
};
struct RouteRootCa {
  std::string cert_pem;
  std::string key_pem;
  std::int64_t not_after_ns = 0;
};

// Each call takes a few milliseconds and does no I/O. Threads: any.
class CertificateCrypto {
 public:
  virtual ~CertificateCrypto() = default;
  virtual Result<std::string> make_key() const = 0;                                 // ECDSA P-256
  virtual Result<std::string> thumbprint_of(const std::string& key_pem) const = 0;  // RFC 7638, base64url
  virtual Result<RouteRootCa> make_root(const std::string& cluster_id, WallTime now) const = 0;
  virtual Result<RouteCertificatePem> sign(const RouteRootCa& root, const std::string& host, WallTime now) const = 0;
  // Reads a key and its chain, in any order. Refused (invalid), with the cause: they cannot serve `host` at `now`.
  virtual Result<RouteCertificatePem> read(const std::string& text, const std::string& host, WallTime now) const = 0;
};

struct AcmeLogin {
  std::string directory;
  std::string roots;  // PEM, for the authority's own HTTPS; empty: the system's
  std::string key_pem;
  std::string account_url;
  std::string email;
  bool agrees = false;     // to the terms of service
  std::string binding_id;  // external account binding; empty: none
  std::string binding_key;
};

struct AcmeSession;  // a connection, the directory and a nonce; used by one call at a time

struct AcmeCall {
  // With the fields of the call, and after the arrow those of the answer.
  enum class Kind : std::uint8_t {
    register_account,    // -> url, orders_url
    find_order,          // host; url: the account's orders -> url of an open order for the host, or none
    create_order,        // host, renewal_id -> url
    read_order,          // url -> status, authorization_url, finalize_url, certificate_url, cause
    read_authorization,  // url -> status, http, dns, cause
    start_challenge,     // url
    finalize,            // url, host, key_pem
    download,            // url -> chain
    read_window,         // renewal_id -> window_begin_ns and window_end_ns, or 0
    probe_entries,       // host, addresses, thumbprint, is_ordered -> silent; status: valid if one answers
    probe_name,          // host, thumbprint; fails unless the name answers a challenge
    find_program,        // dns.program
    publish,             // dns
    withdraw,            // dns
  };
  Kind kind = Kind::register_account;
  std::shared_ptr<const AcmeLogin> login = {};
  std::shared_ptr<AcmeSession> session = {};  // of the previous answer; null: a new one
  WallTime now = {};
  std::string host = {};
  std::string url = {};
  std::string key_pem = {};
  std::string renewal_id = {};
  std::string thumbprint = {};
  std::vector<std::string> addresses = {};  // HOST:PORT
  DnsProof dns = {};
  bool is_ordered = false;  // they must know of the order
};

struct AcmeError {
  std::string type;    // RFC 8555 6.7, without the URN's prefix; empty: the authority has not named one
  std::string detail;  // one short line
  int status = 0;      // of HTTP; 0: there was no answer, or it made no sense
};

struct AcmeChallenge {
  std::string url;  // empty: it is not offered
  bool pending = false;
  std::string record;  // dns-01: the value of the TXT record
};

struct AcmeAnswer {
  enum class Status : std::uint8_t { pending, ready, processing, valid, invalid };
  std::optional<AcmeError> error = {};  // set: the call has failed
  std::shared_ptr<AcmeSession> session = {};
  std::int64_t retry_after_ns = 0;  // a duration; 0: none was named
  Status status = Status::pending;
  std::optional<AcmeError> cause = {};  // why the status is invalid, or why a proof has failed so far
  std::string url = {};
  std::string orders_url = {};
  std::string authorization_url = {};
  std::string finalize_url = {};
  std::string certificate_url = {};
  AcmeChallenge http = {};
  AcmeChallenge dns = {};
  std::string chain = {};
  std::int64_t window_begin_ns = 0;
  std::int64_t window_end_ns = 0;
  std::vector<std::string> silent = {};  // addresses that do not answer a challenge
};

class AcmePort {
 public:
  virtual ~AcmePort() = default;
  // Returns at once. `answer` is called on another thread, within a time limit; never after the manager has stopped.
  virtual void call(AcmeCall call, std::function<void(AcmeAnswer)> answer) = 0;
};

struct CertificatePorts {
  std::shared_ptr<const CertificateCrypto> crypto;
  std::shared_ptr<AcmePort> acme;
};

}  // namespace skein
