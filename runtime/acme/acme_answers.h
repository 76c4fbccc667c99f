// Reads the answers of an ACME authority (RFC 8555, RFC 9773).
//
// Every URL that comes out is https, printable ASCII and at most kUrlBytesMax long. Every text is one short line of
// UTF-8. Pure; any thread. Errors: invalid, naming what is missing.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "actors/ports/certificate_ports.h"

namespace skein::acme {

inline constexpr std::size_t kAnswerBytesMax = 1024 * 1024;
inline constexpr std::size_t kUrlBytesMax = 2048;
inline constexpr std::size_t kLineBytesMax = 400;

struct AuthorityDirectory {
  std::string new_nonce, new_account, new_order;
  std::string renewal_info;  // empty: it has none; likewise below
  std::string terms;
  bool needs_binding = false;
};
struct AuthorityAccount {
  std::string orders_url;
  std::vector<std::string> contacts;
};
struct AuthorityOrder {
  AcmeAnswer answer;
  std::vector<std::string> hosts;
};

Result<AuthorityDirectory> read_directory(std::string_view body);
Result<AuthorityAccount> read_account(std::string_view body);
Result<AuthorityOrder> read_order(std::string_view body);
std::vector<std::string> read_order_list(std::string_view body);
Result<AcmeAnswer> read_authorization(std::string_view body, const std::string& thumbprint);
Result<AcmeAnswer> read_window(std::string_view body);
AcmeError read_error(std::string_view body, int status);

std::int64_t read_retry_after(const std::string& header, WallTime now);  // as a duration; 0: none, or malformed
std::string read_next_link(std::string_view header);                     // of a header Link; empty: another relation
bool is_https_url(std::string_view text);
bool is_base64url(std::string_view text);  // and 1 to 512 characters long
std::string one_line(std::string_view text);

}  // namespace skein::acme
