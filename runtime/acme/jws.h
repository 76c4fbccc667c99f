// The signatures of ACME: JWS with ES256 and HS256 (RFC 7515), keys as JWK (RFC 7638), and signing requests.
//
// Keys are ECDSA P-256 in PEM. Threads: any. Errors: fault; the text never has a key.
#pragma once
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "events/base/result.h"

namespace skein::acme {

std::string base64url(std::string_view bytes);            // without padding
std::string digest_in_base64url(std::string_view bytes);  // SHA-256

Result<nlohmann::json> public_jwk(const std::string& key_pem);
Result<std::string> jwk_thumbprint(const std::string& key_pem);
// In the flattened JSON form. `header` gets its `alg`.
Result<nlohmann::json> sign_with_key(nlohmann::json header, std::string_view payload, const std::string& key_pem);
Result<nlohmann::json> sign_with_hmac(nlohmann::json header, std::string_view payload, const std::string& key);
Result<std::string> signing_request(const std::string& key_pem, const std::string& host);  // DER

}  // namespace skein::acme
